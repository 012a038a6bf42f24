package dev.sluice.benchmarks.readme;

import com.sun.management.OperatingSystemMXBean;
import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.WorkDirectory;
import dev.sluice.benchmarks.serving.Launcher;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.command.ServerInfo;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code sluice benchmark readme}. */
@Command(
        name = "readme",
        description = {
            "Measures every figure of the README, and most of docs/performance.md, in about 50 minutes.",
            "",
            "Runs other benchmarks, each in its own process, and ends with the version, the machine and tables of the figures.",
            "",
            "If a part fails, the other parts still run, and the exit code is 1."
        },
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        sortOptions = false)
public final class ReadmeBenchmark implements Callable<Integer> {
    private static final long PART_MINUTES_MAX = 60;
    private static final long STOP_SECONDS_MAX = 15;
    private static final long POLL_MS = 200;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--parts",
            split = ",",
            paramLabel = "PART",
            description = "Parts to run, in this order: ${COMPLETION-CANDIDATES}.")
    private List<Part> parts = List.of(Part.values());

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Parent of the temporary working directory; choose the disk to measure.",
            defaultValue = "${sys:java.io.tmpdir}")
    private Path parent;

    private final StopSignal stop = new StopSignal();
    private final List<String> launcher;

    ReadmeBenchmark() {
        this(Launcher.command());
    }

    ReadmeBenchmark(List<String> launcher) {
        this.launcher = launcher;
    }

    @Override
    public Integer call() throws IOException {
        return WorkDirectory.run(parent, stop, spec.commandLine().getErr(), directory -> measure(directory));
    }

    private int measure(Path directory) throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        String subject = versionAndMachine();
        List<String> ratios = new ArrayList<>(List.of("| task | peer | ratio |", "| --- | --- | --- |"));
        List<String> others = new ArrayList<>(List.of("| figure | result |", "| --- | --- |"));
        boolean isComplete = true;
        for (Part part : parts) {
            Output.line(out, "%n== bin/sluice benchmark %s", String.join(" ", part.arguments()));
            StringBuilder output = new StringBuilder();
            String remark = "";
            try {
                run(part, directory, output);
            } catch (IOException | StoppedException e) {
                Output.line(spec.commandLine().getErr(), "part %s failed: %s", part, e.getMessage());
                remark = " (part " + part + " failed)";
            }
            for (Row row : part.rows()) {
                Optional<String> figure = row.findIn(output.toString());
                isComplete &= figure.isPresent() && remark.isEmpty();
                (row.peer().isEmpty() ? others : ratios).add(row.markdown(figure.orElse("not measured") + remark));
            }
        }
        Output.line(out, "%n%s%n%n%s%n%n%s", subject, String.join("\n", ratios), String.join("\n", others));
        return isComplete ? 0 : 1;
    }

    /** Prints the part's output as it arrives, and collects it. */
    private void run(Part part, Path directory, StringBuilder output) throws IOException, StoppedException {
        stop.throwIfStopped();
        List<String> command = new ArrayList<>(launcher);
        command.add("benchmark");
        command.addAll(part.arguments());
        command.add("--dir=" + directory);
        Process process = new ProcessBuilder(command)
                .directory(new File(System.getProperty("sluice.home", ".")))
                .redirectErrorStream(true)
                .start();
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            CompletableFuture<Void> copied = CompletableFuture.runAsync(
                    () -> lines.lines().forEach(line -> {
                        output.append(line).append('\n');
                        Output.line(spec.commandLine().getOut(), "%s", line);
                    }),
                    task -> new Thread(task).start());
            try {
                await(process);
            } finally {
                // Unlike the process, its handle leaves the output open. SIGTERM lets the part stop its servers.
                process.toHandle().destroy();
                process.onExit()
                        .completeOnTimeout(process, STOP_SECONDS_MAX, TimeUnit.SECONDS)
                        .join();
                process.toHandle().destroyForcibly();
                copied.join();
            }
        }
    }

    private void await(Process process) throws IOException, StoppedException {
        for (long waitedMs = 0; process.isAlive(); waitedMs += POLL_MS) {
            if (waitedMs > TimeUnit.MINUTES.toMillis(PART_MINUTES_MAX)) {
                throw new IOException("it did not end within " + PART_MINUTES_MAX + " minutes");
            }
            stop.sleep(POLL_MS);
        }
        if (process.exitValue() != 0) {
            throw new IOException("exit code " + process.exitValue());
        }
    }

    private static String versionAndMachine() throws IOException {
        ServerInfo build = ServerInfo.startedAt(System.currentTimeMillis());
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        Path cpus = Path.of("/proc/cpuinfo");
        String model = (Files.exists(cpus) ? Files.readString(cpus) : "")
                .lines()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse(system.getArch());
        return Output.text(
                "%s (commit %s) on %d cores (%s) with %.0f GiB, %s %s and Java %s",
                build.version(),
                build.gitSha(),
                system.getAvailableProcessors(),
                model,
                system.getTotalMemorySize() / (double) (1 << 30),
                system.getName(),
                system.getVersion(),
                System.getProperty("java.version"));
    }
}

package dev.sluice.benchmarks.tls;

import dev.sluice.benchmarks.measure.MeasuredProcess;
import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.benchmarks.measure.WorkDirectory;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.dist.logging.Logging;
import dev.sluice.dist.onebox.Onebox;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.Readiness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code sluice benchmark shell}. */
@Command(
        name = "shell",
        description = {
            "Measures short commands from their start to their exit, against the launcher of another build.",
            "",
            "The launchers take turns on one cluster, without and with TLS. Two rounds fill their caches first."
        },
        mixinStandardHelpOptions = true)
public final class ShellBenchmark implements Callable<Integer> {
    private static final int TIMEOUT_MS = 60_000;
    private static final int WARM_UP_ROUNDS = 2;
    private static final int LOADED_RECORDS = 10_000;
    private static final List<String> COMMANDS = List.of(
            "ls",
            "get --app users ada city",
            "query_bulk_load_status --app users",
            "remote_command --node-type replica-server replica.query-bulk-load-slots",
            "load users.csv --app users --fields * --mode replace");

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--launcher",
            paramLabel = "FILE",
            required = true,
            description = "The bin/sluice to measure, such as that of an unpacked package.")
    private Path launcher;

    @Option(names = "--baseline", paramLabel = "FILE", required = true, description = "The bin/sluice to compare with.")
    private Path baseline;

    @Option(names = "--rounds", defaultValue = "5", paramLabel = "N", description = "Measured runs of each command.")
    private int rounds;

    private final StopSignal stop = new StopSignal();

    @Override
    public Integer call() throws IOException {
        if (rounds < 1) {
            throw new ParameterException(spec.commandLine(), "--rounds=" + rounds + ": expected at least 1");
        }
        return WorkDirectory.run(
                Path.of(System.getProperty("java.io.tmpdir")),
                stop,
                spec.commandLine().getOut(),
                directory -> {
                    Logging.toFile(directory.resolve("benchmark.log"));
                    measure(directory.resolve("plain"), false);
                    measure(directory.resolve("tls"), true);
                    return 0;
                });
    }

    private void measure(Path directory, boolean hasTls) throws IOException, StoppedException {
        ProductionSettings secured = new ProductionSettings(directory);
        OneboxLayout layout = OneboxLayout.onFreePorts(directory.resolve("cluster"), 1, 1)
                .with(hasTls ? secured.serverOptions() : Map.of());
        List<String> connection = new ArrayList<>(hasTls ? secured.adminArguments() : List.of());
        connection.add("--meta=" + layout.metaServers().get(0));
        ClientOptions options = hasTls ? ClientOptions.DEFAULTS.withTls(secured.adminTls()) : ClientOptions.DEFAULTS;
        try (Onebox ignored = Onebox.start(layout);
                SluiceClient client = SluiceClient.connect(layout.metaServers(), options)) {
            Readiness.await(client, 1, TIMEOUT_MS);
            Files.writeString(
                    directory.resolve("users.csv"),
                    IntStream.range(1, LOADED_RECORDS)
                            .mapToObj(id -> id + ",Oslo\n")
                            .collect(Collectors.joining("", "hash_key,city\nada,London\n", "")));
            run(launcher, "load users.csv --app users --fields * --replicas 1", connection, directory);
            for (String command : COMMANDS) {
                List<MeasuredProcess> ours = new ArrayList<>();
                List<MeasuredProcess> theirs = new ArrayList<>();
                for (int round = 0; round < WARM_UP_ROUNDS + rounds; round++) {
                    ours.add(run(launcher, command, connection, directory));
                    theirs.add(run(baseline, command, connection, directory));
                }
                Output.line(
                        spec.commandLine().getOut(),
                        "%s%s ÷ baseline: time %s, CPU time %s",
                        command.split(" ", 2)[0],
                        hasTls ? " with TLS" : "",
                        ratio(ours, theirs, MeasuredProcess::seconds),
                        ratio(ours, theirs, MeasuredProcess::cpuSeconds));
            }
        }
    }

    private MeasuredProcess run(Path program, String command, List<String> connection, Path directory)
            throws IOException, StoppedException {
        List<String> words = new ArrayList<>(List.of(program.toAbsolutePath().toString()));
        words.addAll(List.of(command.split(" ", -1)));
        words.addAll(connection);
        return MeasuredProcess.run(words, directory, directory.resolve("command.log"), stop);
    }

    private static String ratio(
            List<MeasuredProcess> ours, List<MeasuredProcess> theirs, Function<MeasuredProcess, Double> figure) {
        double our = Summary.of(ours.stream().skip(WARM_UP_ROUNDS).map(figure).toList())
                .median();
        double their = Summary.of(
                        theirs.stream().skip(WARM_UP_ROUNDS).map(figure).toList())
                .median();
        return Output.text("%.2f (%.2f s and %.2f s)", our / their, our, their);
    }
}

package dev.sluice.integration.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Containers that boot a real systemd, on a network of their own. Hosts are numbered from 1; {@code hosts/boot} describes them. */
final class SystemdHosts implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final long COMMAND_MINUTES_MAX = 20;

    private final Path directory;
    private final Process boot;
    private int commands;

    SystemdHosts(Path directory, int count) throws IOException, InterruptedException {
        this.directory = directory;
        ProcessBuilder builder = new ProcessBuilder(
                        "hosts/boot", build("hosts/image").toString(), directory.toString(), Integer.toString(count))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("boot.log").toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        boot = builder.start();
    }

    /** Runs a program on this machine, and returns the path in its last line of output. */
    Path build(String... command) throws IOException, InterruptedException {
        List<String> lines = execute(command).lines().toList();
        return Path.of(lines.get(lines.size() - 1).replaceFirst("^[^/]*", ""));
    }

    /** Waits for the end of a host's boot, even if services fail. */
    void awaitBoot(int host) throws IOException, InterruptedException {
        await().atMost(PATIENCE)
                .failFast("see " + directory.resolve("boot.log"), () -> !boot.isAlive())
                .until(() -> findInit(host).isPresent());
        run(host, "root", "until [[ $(systemctl is-system-running) =~ running|degraded ]]; do sleep 1; done");
    }

    void reboot(int... hosts) throws IOException, InterruptedException {
        for (int host : hosts) {
            ProcessHandle init = findInit(host).orElseThrow();
            // On this signal, systemd reboots in order.
            execute("bash", "-c", "kill -s RTMIN+5 " + init.pid());
            await().atMost(PATIENCE).until(() -> !init.isAlive());
        }
        for (int host : hosts) {
            awaitBoot(host);
        }
    }

    /** Runs a script in the user's home directory, requires that it succeeds, and returns its output. */
    String run(int host, String user, String script) throws IOException, InterruptedException {
        return execute(
                "nsenter",
                "--target=" + findInit(host).orElseThrow().pid(),
                "--mount",
                "--uts",
                "--ipc",
                "--net",
                "--pid",
                "env",
                "-i",
                "/sbin/runuser",
                "--login",
                user,
                "-c",
                "set -euo pipefail\n" + script);
    }

    private Optional<ProcessHandle> findInit(int host) {
        return boot.descendants()
                .filter(process -> List.of(process.info().arguments().orElse(new String[0]))
                        .contains("--machine=host" + host))
                .flatMap(ProcessHandle::children)
                .filter(process -> process.info().command().orElse("").endsWith("/systemd"))
                .findFirst();
    }

    private String execute(String... command) throws IOException, InterruptedException {
        Path log = directory.resolve(++commands + ".log");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        try {
            process.getOutputStream().close();
            boolean hasSucceeded = process.waitFor(COMMAND_MINUTES_MAX, TimeUnit.MINUTES) && process.exitValue() == 0;
            String output = Files.readString(log);
            assertThat(hasSucceeded)
                    .as("%s%n%s:%n%s", command[command.length - 1], log, output)
                    .isTrue();
            return output;
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    @Override
    public void close() throws IOException {
        boot.getOutputStream().close();
        assertThat(boot.onExit()).succeedsWithin(PATIENCE);
    }
}

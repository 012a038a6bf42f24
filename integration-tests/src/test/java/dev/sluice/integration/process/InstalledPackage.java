package dev.sluice.integration.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The archive of {@code bin/sluice package tar}, unpacked outside the checkout. Closing it kills the processes that it has started. */
public final class InstalledPackage implements AutoCloseable {
    /** Maven has already built the jars, so only the last step of the command runs. */
    private static final String INSTALL = """
            set -euo pipefail
            home=$1 java=$2
            eval "$(grep '^bundled_plugins=' "$home/bin/sluice")"
            source "$home/bin/checkout.sh"
            version=$(sed -n 's|^  <version>\\(.*\\)</version>|\\1|p' "$home/pom.xml" | head -n 1)
            # Tests run in several processes, and the checkout has one staging directory.
            exec 9>"$home/dist/target/archive.lock"
            flock 9
            # The archive is unpacked immediately, so compressing it would only cost time.
            gzip() { cat; }
            make_archive "$version test" "$PWD/sluice.tar"
            mkdir opt
            tar xf sluice.tar -C opt --strip-components=1
            rm sluice.tar
            """;

    private final Path directory;
    private final List<String> jvmOptions = new ArrayList<>(FastStartupJvmOptions.JVM_OPTIONS);
    private final List<Process> processes = new ArrayList<>();

    /** A started command, with the file that has both of its outputs. */
    public record Run(Process process, Path log) {
        public String output() throws IOException {
            return Files.readString(log, UTF_8);
        }

        /** Waits for the end, and returns the output. */
        public String expectExit(int code) throws IOException, InterruptedException {
            assertThat(process.waitFor(5, TimeUnit.MINUTES)).as(output()).isTrue();
            assertThat(process.exitValue()).as(output()).isEqualTo(code);
            return output();
        }
    }

    /** @param hosts the only source of host names for all processes */
    public InstalledPackage(Path directory, Path hosts) throws IOException, InterruptedException {
        this.directory = directory;
        jvmOptions.addAll(List.of(
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-Djdk.net.hosts.file=" + hosts,
                "-Djava.io.tmpdir=" + Files.createDirectories(temporaryDirectory()),
                "-Daws.disableEc2Metadata=true",
                "-Daws.endpointUrl=http://127.0.0.1:1",
                "-Daws.sharedCredentialsFile=/nonexistent",
                "-Daws.configFile=/nonexistent"));
        Path checkout = Path.of("..").toRealPath();
        for (String built : List.of("dist/target/lib", "bulkload/s3/target/plugin", "bulkload/parquet/target/plugin")) {
            assertThat(checkout.resolve(built))
                    .as("with -pl, also select bulkload/parquet and pass -am")
                    .isDirectory();
        }
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        launch("install", List.of("bash", "-c", INSTALL, "install", checkout.toString(), java.toString()))
                .expectExit(0);
        jvmOptions.add("-XX:SharedArchiveFile="
                + ClassArchive.prepareCopy(home() + "/lib/*", directory.resolve("classes.jsa")));
    }

    /** Returns the installation directory. */
    public Path home() {
        return directory.resolve("opt");
    }

    private Path temporaryDirectory() {
        return directory.resolve("tmp");
    }

    /** Starts {@code bin/sluice}, which replaces itself with the JVM. */
    public Run start(String name, List<String> arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(home().resolve("bin/sluice").toString()));
        command.addAll(arguments);
        return launch(name, command);
    }

    /** Starts any program, with {@code sluice} on its path. */
    public Run launch(String name, List<String> command) throws IOException {
        Path log = directory.resolve(processes.size() + "-" + name + ".log");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().keySet().removeIf(key -> key.startsWith("SLUICE_") || key.startsWith("AWS_"));
        builder.environment().put("PATH", home().resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("XDG_CACHE_HOME", directory.toString());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("SLUICE_JAVA_OPTIONS", String.join(" ", jvmOptions));
        Process process = builder.start();
        processes.add(process);
        return new Run(process, log);
    }

    @Override
    public void close() {
        for (Process process : processes) {
            List<ProcessHandle> children = process.descendants().toList();
            process.destroyForcibly();
            children.forEach(ProcessHandle::destroyForcibly);
        }
        processes.forEach(process -> process.onExit().join());
    }
}

package dev.sluice.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the exit code of a server that receives SIGTERM. */
@Tag("process")
class ServerShutdownTest {
    @Test
    void sigtermExitsWithServersOwnExitCode() throws Exception {
        assertThat(exitCodeAfterSigterm("clean")).isZero();
        assertThat(exitCodeAfterSigterm("broken")).isEqualTo(1);
    }

    private static int exitCodeAfterSigterm(String server) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Child.class.getName(),
                        server)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (BufferedReader lines = process.inputReader(UTF_8)) {
            assertThat(lines.readLine()).isEqualTo("ready");
            process.toHandle().destroy();
            assertThat(lines.lines())
                    .doesNotHaveDuplicates()
                    .startsWith("closed")
                    .endsWith("another hook");
            assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
            return process.exitValue();
        } finally {
            process.destroyForcibly();
        }
    }

    /** A child process that runs until it receives SIGTERM. */
    static final class Child {
        private Child() {}

        public static void main(String[] args) throws InterruptedException {
            ServerShutdown end = ServerShutdown.of(() -> {
                System.out.println("closed");
                if (args[0].equals("broken")) {
                    throw new IllegalStateException("a file cannot be closed");
                }
            });
            Runtime.getRuntime().addShutdownHook(new Thread(() -> System.out.println("another hook")));
            System.out.println("ready");
            System.exit(end.await());
        }
    }
}

package dev.sluice.dist.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

@Tag("process")
class LoggingTest {

    /** In a container without a MAC address, both Netty and the copy shaded into Ratis warn at every start. */
    @ParameterizedTest
    @EnumSource
    void aMissingHardwareAddressIsNotLogged(Logging logging) {
        LoggerContext context = configured(logging);
        try {
            assertThat(context.getLogger("io.netty.util.internal.MacAddressUtil")
                            .isWarnEnabled())
                    .isFalse();
            assertThat(context.getLogger("dev.sluice").isWarnEnabled()).isTrue();
        } finally {
            context.stop();
        }
    }

    /** The Hadoop client logs the exception with its stack trace as a warning and also throws it. */
    @ParameterizedTest
    @EnumSource
    void hdfsKerberosErrorLogsNoStackTrace(Logging logging) {
        LoggerContext context = configured(logging);
        try {
            assertThat(context.getLogger("org.apache.hadoop.ipc.Client").isWarnEnabled())
                    .isFalse();
            assertThat(context.getLogger("dev.sluice").isWarnEnabled()).isTrue();
        } finally {
            context.stop();
        }
    }

    /** A tool logs only warnings and errors, and keeps them out of its standard output. */
    @Test
    void toolLogsWarningsToStandardError() throws Exception {
        Process tool = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Tool.class.getName())
                .start();
        String printed = new String(tool.getInputStream().readAllBytes(), UTF_8);
        String log = new String(tool.getErrorStream().readAllBytes(), UTF_8);

        assertThat(tool.waitFor()).isZero();
        assertThat(printed).isEqualTo("done\n");
        assertThat(log)
                .matches(
                        "\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{3} WARN  \\[main] d\\.s\\.d\\.l\\.LoggingTest\\$Tool:"
                                + " a warning\n");
    }

    @Test
    void noFormatWritesTheCredentialsOfAUri() {
        String uri = "s3://id:hid/den@bucket/users";
        LoggingEvent event = new LoggingEvent(
                "",
                new LoggerContext().getLogger("any"),
                Level.WARN,
                "refused {}",
                new IllegalStateException(new IllegalArgumentException(uri)),
                new Object[] {uri});

        assertThat(List.of(new TextLines(), new JsonLines()))
                .allSatisfy(format -> assertThat(new String(format.encode(event), UTF_8))
                        .contains("refused s3://***@bucket/users")
                        .doesNotContain("hid/den"));
    }

    private LoggerContext configured(Logging logging) {
        LoggerContext context = new LoggerContext();

        logging.configure(context);
        return context;
    }

    static final class Tool {
        private Tool() {}

        public static void main(String[] args) {
            QuietLogbackProvider.use();
            LoggerFactory.getLogger(Tool.class).info("what it does");
            LoggerFactory.getLogger(Tool.class).warn("a warning");
            LoggerFactory.getLogger("io.netty").warn("a warning of a library");
            System.out.println("done");
        }
    }
}

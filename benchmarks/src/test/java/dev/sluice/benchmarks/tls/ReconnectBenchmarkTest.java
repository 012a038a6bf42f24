package dev.sluice.benchmarks.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

@Tag("long")
@Tag("soak")
final class ReconnectBenchmarkTest {
    @Test
    void aTinyRunConnectsAllClientsToBothStores() {
        StringWriter text = new StringWriter();

        int code = new CommandLine(new ReconnectBenchmark())
                .setOut(new PrintWriter(text))
                .execute("--clients=40", "--seconds=0.3");

        assertThat(code).isZero();
        assertThat(text.toString()).contains("warm, at once", "BoringSSL, RSA-4096", "JDK, P-256");
    }
}

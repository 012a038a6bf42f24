package dev.sluice.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ExternalStoreRunnerTest {
    @Test
    void onlyTheBuildAndTheLoadCount() throws Exception {
        Map<String, Cost> phases = ExternalStoreRunner.phases("""
                {"phases": [
                  {"phase": "build", "wall_s": 2.0, "cpu_s": 3.0},
                  {"phase": "limit-1t", "wall_s": 0.7, "cpu_s": 0.4},
                  {"phase": "limit-3t", "wall_s": 0.5, "cpu_s": 0.6},
                  {"phase": "load", "wall_s": 0.4, "cpu_s": 0.5}]}""");

        assertThat(phases).isEqualTo(Map.of("build", new Cost(2.0, 3.0), "load", new Cost(0.4, 0.5)));
    }

    @Test
    void aReportWithoutAPhaseIsRefused() {
        assertThatThrownBy(() -> ExternalStoreRunner.phases("{\"phases\": []}"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no phase build");
    }
}

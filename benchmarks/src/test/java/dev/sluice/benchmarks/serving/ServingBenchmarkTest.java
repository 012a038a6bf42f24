package dev.sluice.benchmarks.serving;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.work.StopSignal;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class ServingBenchmarkTest {
    /** Includes the peers whose programs are on PATH. */
    @Test
    void aTinyRunVerifiesItsReadsAndReportsEveryScenario(@TempDir Path directory) throws Exception {
        List<Subject> subjects = Stream.of(Subject.values())
                .filter(subject -> subject.findMissingProgram().isEmpty())
                .toList();
        Entities data = Entities.ofTenFields(500);
        StringWriter text = new StringWriter();

        try (ServingRun run = new ServingRun(data, 0.01, new StopSignal(), new PrintWriter(new StringWriter()))) {
            Map<Subject, Figures> figures = run.run(subjects, null, directory);
            new ServingReport(data, figures).print(new PrintWriter(text));
            assertThat(figures.values()).hasSameSizeAs(subjects).allMatch(found -> found.storedBytes() > 0);
            assertThat(run.gatewayTargets()).hasSize(subjects.contains(Subject.KVROCKS) ? 1 : 0);
        }

        assertThat(Scenario.values())
                .allSatisfy(scenario -> assertThat(text.toString()).containsPattern(scenario + " +Sluice"));
        assertThat(text.toString()).contains("p99 ÷ alone is", "p50 ÷ baseline is");
    }
}

package dev.sluice.benchmarks.large;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.sluice.benchmarks.measure.Samples;
import java.io.StringReader;
import java.util.List;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.xml.sax.InputSource;

final class LatencyPlotTest {
    private static final long MS = 1_000_000;

    private final LoadTimeline timeline = timeline();
    private final String svg = LatencyPlot.svg("title", List.of(timeline));

    /** Reads take 1 ms, except for one in 50 during a load of 3 s, which takes 10 ms. */
    private static LoadTimeline timeline() {
        Samples reads = new Samples();
        long start = 12_000 * MS;
        long end = 15_000 * MS;
        for (long due = 0; due < 23_100 * MS; due += MS / 2) {
            boolean isSlow = due >= start && due < end && due % (25 * MS) == 0;
            reads.record(due, due + (isSlow ? 10 * MS : MS), true);
        }
        return new LoadTimeline("store", reads, start, end);
    }

    @Test
    void everyIntervalHasEnoughReadsForItsP99() {
        assertThat(timeline.intervals())
                .hasSize(38)
                .allMatch(each -> each.reads().count() == 1_000);
    }

    @Test
    void onlyTheP99RisesAndOnlyInTheShadedArea() throws XPathExpressionException {
        double from = Double.parseDouble(find("[name()='rect']/@x"));
        double until = from + Double.parseDouble(find("[name()='rect']/@width"));
        double fast = Double.parseDouble(find("[@text-anchor='end'][.='1']/@y"));
        double slow = Double.parseDouble(find("[@text-anchor='end'][.='10']/@y"));

        assertThat(slow).isLessThan(fast);
        for (int line = 1; line <= 2; line++) {
            String[] numbers = find("[@points][" + line + "]/@points").split("[ ,]", -1);
            assertThat(numbers).hasSize(2 * 38);
            for (int i = 0; i < numbers.length; i += 2) {
                double x = Double.parseDouble(numbers[i]);
                assertThat(Double.parseDouble(numbers[i + 1]))
                        .isCloseTo(line == 2 && x > from && x < until ? slow : fast, within(5.0));
            }
        }
    }

    private String find(String inPanel) throws XPathExpressionException {
        return XPathFactory.newDefaultInstance()
                .newXPath()
                .evaluate("/*/*/*" + inPanel, new InputSource(new StringReader(svg)));
    }
}

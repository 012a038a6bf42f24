package dev.sluice.benchmarks.readme;

import dev.sluice.benchmarks.measure.Output;
import java.util.DoubleSummaryStatistics;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A row of a table in the README.
 *
 * @param peer empty if the figure is not a ratio
 * @param label a regular expression for the text before the figure in a benchmark's output
 */
record Row(String task, String peer, String label) {
    /** Returns the figure, or the range of several figures. */
    Optional<String> findIn(String output) {
        DoubleSummaryStatistics found = Pattern.compile(label + " (\\d+\\.\\d+)")
                .matcher(output)
                .results()
                .mapToDouble(match -> Double.parseDouble(match.group(1)))
                .summaryStatistics();
        if (found.getCount() == 0) {
            return Optional.empty();
        }
        return Optional.of(Stream.of(found.getMin(), found.getMax())
                .map(figure -> Output.text(figure < 1 ? "%.2f" : "%.1f", figure))
                .distinct()
                .collect(Collectors.joining(" to ")));
    }

    String markdown(String figure) {
        return "| " + task + (peer.isEmpty() ? "" : " | " + peer) + " | " + figure + " |";
    }
}

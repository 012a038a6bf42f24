package dev.sluice.benchmarks.load;

import dev.sluice.benchmarks.measure.Samples;
import dev.sluice.benchmarks.measure.Summary;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The per-round results of one load scenario. */
final class LoadResult {

    private final LoadCase loadCase;
    private final List<Round> rounds = new ArrayList<>();

    LoadResult(LoadCase loadCase) {
        this.loadCase = loadCase;
    }

    /**
     * The measurements of one round.
     *
     * @param seconds from the start request to SUCCEED
     * @param rollback null unless the load was a replace without foreground traffic
     * @param foreground null if there was no foreground traffic
     */
    record Round(
            double seconds,
            long wrongRows,
            @Nullable RollbackMeasurement rollback,
            @Nullable ForegroundFigures foreground) {
        Map<String, Object> json(long setBytes) {
            Map<String, Object> json =
                    new HashMap<>(Map.of("seconds", seconds, "set_bytes", setBytes, "wrong_rows", wrongRows));
            if (rollback != null) {
                json.put("rollback", rollback);
            }
            if (foreground != null) {
                json.put("foreground", foreground.json());
            }
            return json;
        }
    }

    /** The measurement periods: before, during and after the load. */
    enum Time {
        QUIET,
        DURING,
        AFTER
    }

    /**
     * The latencies and errors of the foreground traffic.
     *
     * @param publishWriteMsMax the slowest write scheduled during the publish or within one second after it
     */
    record ForegroundFigures(
            Map<Time, Samples.Figures> reads,
            Map<Time, Samples.Figures> writes,
            double publishWriteMsMax,
            long rejected,
            long failed,
            long wrong,
            Map<String, Object> errors) {

        long errorCount() {
            return rejected + failed + wrong;
        }

        Map<String, Object> json() {
            Map<String, Object> json = new HashMap<>();
            json.put("reads", json(reads));
            json.put("writes", json(writes));
            json.put("publish_write_ms_max", publishWriteMsMax);
            json.put("rejected", rejected);
            json.put("failed", failed);
            json.put("wrong", wrong);
            json.put("errors", errors);
            return json;
        }

        private static Map<String, Object> json(Map<Time, Samples.Figures> figures) {
            Map<String, Object> json = new HashMap<>();
            figures.forEach((time, found) -> json.put(time.name().toLowerCase(Locale.ROOT), found.json()));
            return json;
        }
    }

    void add(Round round) {
        rounds.add(round);
    }

    LoadCase loadCase() {
        return loadCase;
    }

    List<Round> rounds() {
        return List.copyOf(rounds);
    }

    Summary seconds() {
        return Summary.of(rounds.stream().map(Round::seconds).toList());
    }

    /** The figures of each round with client traffic. */
    List<ForegroundFigures> foreground() {
        return rounds.stream().map(Round::foreground).filter(Objects::nonNull).toList();
    }

    /** Counts wrong rows, plus operations that were rejected, failed or returned a wrong value. */
    long errorCount() {
        return rounds.stream()
                .mapToLong(round -> round.wrongRows()
                        + (round.foreground() == null ? 0 : round.foreground().errorCount()))
                .sum();
    }

    Map<String, Object> json(long setBytes) {
        List<Double> rates =
                rounds.stream().map(round -> setBytes / 1e6 / round.seconds()).toList();
        return Map.of(
                "case",
                loadCase.name(),
                "seconds",
                seconds(),
                "megabytes_per_second",
                Summary.of(rates),
                "rounds",
                rounds.stream().map(round -> round.json(setBytes)).toList());
    }
}

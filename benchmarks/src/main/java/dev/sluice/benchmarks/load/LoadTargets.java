package dev.sluice.benchmarks.load;

import static dev.sluice.benchmarks.measure.Output.text;

import dev.sluice.benchmarks.load.LoadResult.ForegroundFigures;
import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.benchmarks.measure.Target;
import java.util.ArrayList;
import java.util.List;

/** The performance targets of loads on two cores, evaluated for a run. */
final class LoadTargets {
    private static final double CLIENT_RATIO_MIN = 20;
    private static final double READ_RATIO_MAX = 2;
    private static final double PUBLISH_WRITE_MS_MAX = 50;

    private static final double ROLLBACK_SECONDS_MAX = 1;
    /** The maximum fraction of disk usage that may remain after dropping one of two equal generations; allows for logs. */
    static final double SPACE_LEFT_MAX = 0.6;

    private LoadTargets() {}

    /** @param clientSeconds the time to write the same rows through the client */
    static List<Target> of(List<LoadResult> results, double clientSeconds) {
        List<Target> targets = new ArrayList<>();
        for (LoadResult result : results) {
            if (result.loadCase().hasForeground()) {
                addReads(targets, result);
            } else {
                addSpeed(targets, result, clientSeconds);
            }
            for (LoadResult.Round round : result.rounds()) {
                if (round.rollback() != null) {
                    addRollback(targets, result.loadCase(), round.rollback());
                }
                if (round.foreground() != null) {
                    addForeground(targets, result.loadCase(), round.foreground());
                }
            }
        }
        return targets;
    }

    private static void addSpeed(List<Target> targets, LoadResult result, double clientSeconds) {
        LoadCase loadCase = result.loadCase();
        double copies = result.copyRatio().median();
        double copiesMax = loadCase.transfer().copyRatioMax();
        targets.add(new Target(
                text(
                        "%s: time ÷ time to copy the same bytes %d times with fsync at most %s: %.2f",
                        loadCase.title(), Cluster.REPLICAS, plain(copiesMax), copies),
                copies,
                copies <= copiesMax));
        double faster = clientSeconds / result.seconds().median();
        targets.add(new Target(
                text(
                        "%s: at least %s × faster than the same rows through the client: %.1f ×",
                        loadCase.title(), plain(CLIENT_RATIO_MIN), faster),
                faster,
                faster >= CLIENT_RATIO_MIN));
    }

    private static void addRollback(List<Target> targets, LoadCase loadCase, RollbackMeasurement rollback) {
        targets.add(new Target(
                text("%s: rollback within 1 s: %.3f s", loadCase.title(), rollback.seconds()),
                rollback.seconds(),
                rollback.seconds() <= ROLLBACK_SECONDS_MAX));
        targets.add(new Target(
                text(
                        "%s: the space of an old generation is reclaimed: %,d MiB with both, %,d MiB after",
                        loadCase.title(), rollback.bytesWithBoth() >> 20, rollback.bytesAfter() >> 20),
                rollback.bytesAfter(),
                rollback.bytesAfter() < SPACE_LEFT_MAX * rollback.bytesWithBoth()));
    }

    private static void addReads(List<Target> targets, LoadResult result) {
        Summary during = result.readP99Ms(LoadResult.Time.DURING);
        Summary quiet = result.readP99Ms(LoadResult.Time.QUIET);
        double ratio = during.median() / quiet.median();
        targets.add(new Target(
                text(
                        "%s: read p99 during the load ÷ quiet at most %s: %.2f = %s ms ÷ %s ms",
                        result.loadCase().title(), plain(READ_RATIO_MAX), ratio, during, quiet),
                ratio,
                ratio <= READ_RATIO_MAX));
    }

    private static void addForeground(List<Target> targets, LoadCase loadCase, ForegroundFigures foreground) {
        targets.add(new Target(
                text(
                        "%s: failed or rejected operations 0: %d failed, %d rejected, %d wrong",
                        loadCase.title(), foreground.failed(), foreground.rejected(), foreground.wrong()),
                foreground.errorCount(),
                foreground.errorCount() == 0));
        double pause = foreground.publishWriteMsMax();
        targets.add(new Target(
                text(
                        "%s: slowest write around publish at most %s ms: %.1f ms",
                        loadCase.title(), plain(PUBLISH_WRITE_MS_MAX), pause),
                pause,
                pause <= PUBLISH_WRITE_MS_MAX));
    }

    /** Formats a number, without decimals if it is an integer. */
    private static String plain(double number) {
        return number == Math.rint(number) ? text("%.0f", number) : text("%s", number);
    }
}

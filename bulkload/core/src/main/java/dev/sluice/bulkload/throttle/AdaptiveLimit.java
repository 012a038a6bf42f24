package dev.sluice.bulkload.throttle;

import dev.sluice.bulkload.throttle.ThrottleState.Reason;
import java.util.ArrayDeque;
import java.util.Deque;
import org.HdrHistogram.Histogram;

/**
 * Adapts a node's transfer rate limit to the p99 latency of client reads. The limit is halved while reads are slow. A node without
 * reads has no adaptive limit.
 *
 * <p>Reads are often slow for other reasons, so the limit stays low only on evidence. When reads recover, the earlier rate is tried again,
 * and then half of it. Only if both trials slow the reads does the limit rise gradually. A latency that persists at the floor is not caused
 * by transfers, and replaces the baseline while it lasts.
 *
 * <p>"Slow" is relative to the quiet p99, the baseline measured while nothing is transferred. Until it is measured, a configured value is
 * used. Halving stops at a floor. Near the rate that last slowed reads down, the limit rises very slowly, so that few enough reads are
 * affected to leave the p99 unchanged.
 *
 * <p>Updated every {@link #TICK_MS}. Not thread-safe.
 */
public final class AdaptiveLimit {
    /** The update interval, which allows several updates within the one-second reaction time. */
    public static final long TICK_MS = 200;

    /** The highest latency that the histograms can distinguish. */
    public static final long READ_MICROS_MAX = 60_000_000;

    /** Histogram precision. One significant digit resolves 1/16, which is enough here and makes an update eight times cheaper than two. */
    public static final int READ_DIGITS = 1;

    static final long WINDOW_MS = 1_000;
    /** The window is extended up to this length while it has fewer than {@link #READS_MIN} reads. */
    static final long WINDOW_MS_MAX = 5_000;
    /** The minimum sample size for a meaningful p99. */
    static final int READS_MIN = 20;
    /** A smaller p99 increase is not noticeable over a network. */
    static final long NOTICED_MICROS = 200;
    /** The delay between a cut of the limit and the next increase. */
    static final long HOLD_MS = 1_000;
    /** The delay between the last transfer and baseline sampling, which lets pending writes reach the disk. */
    static final long SETTLE_MS = 1_000;
    /** The rate that slowed reads down is ignored after this time, because the slowdown may have had another cause. */
    static final long TROUBLE_MS = 45_000;
    /** A slowdown this soon after a rate was restored is attributed to that rate. */
    private static final long TRIAL_MS = 2_000;
    /** How long reads must stay slow at the floor to show that throttling does not cure them. */
    private static final long FUTILE_MS = 2_000;
    /** The limit is reset after this long without transfers, because the next transfers are unrelated. */
    static final long FORGET_MS = 10_000;

    private static final double CUT = 0.5;
    private static final double RAISE_PER_SECOND = 0.25;
    private static final double RAISE_PER_SECOND_NEAR_TROUBLE = 0.01;
    private static final double NEAR_TROUBLE = 0.75;
    private static final int QUIET_WINDOWS_REMEMBERED = 60;

    private final Histogram noReads = new Histogram(READ_MICROS_MAX, READ_DIGITS);
    private ThrottleSettings settings;
    private final Deque<Interval> window = new ArrayDeque<>();
    private long lastTickMs;
    private long lastTransferMs;
    private long lastBusyMs = Long.MIN_VALUE;
    private long lastCutMs;
    private long lastQuietMs;
    /** The adaptive limit, before the configured maximum is applied; 0 means unlimited. */
    private double limit;
    /** A trial has confirmed that this rate slows reads down; 0 if none has. */
    private double trouble;
    /** The rate to try when reads recover; 0 for none. */
    private double trialRate;

    private long trialEndsMs = Long.MIN_VALUE;
    private int failedTrials;
    private boolean isSlowdown;
    private long loweredMs;
    /** The p99 that persisted at the floor; 0 if reads have been normal since. */
    private long ambientMicros;

    private double quietMicros;
    private int quietWindows;
    private ThrottleState state;

    /** The measurements between two ticks. */
    private record Interval(long endMs, long lengthMs, Histogram readMicros, long bytes) {
        double bytesPerSecond() {
            return bytes * 1000.0 / lengthMs;
        }
    }

    /** Starts without an adaptive limit. */
    public AdaptiveLimit(ThrottleSettings settings, long nowMs) {
        this.settings = settings;
        this.lastTickMs = nowMs;
        this.lastTransferMs = nowMs - WINDOW_MS;
        this.lastCutMs = nowMs - HOLD_MS;
        this.lastQuietMs = nowMs;
        this.state = describe(Reason.NO_LIMIT, 0, 0);
    }

    /** The state as of the last tick or settings change. */
    public ThrottleState state() {
        return state;
    }

    /** Applies new settings immediately. */
    public ThrottleState set(ThrottleSettings wanted) {
        settings = wanted;
        if (!wanted.adaptive()) {
            resetLimit();
        }
        limit = limit == 0 ? 0 : Math.max(limit, (double) wanted.effectiveMinimum());
        state = describe(state.reason(), state.readP99Micros(), state.reads());
        return state;
    }

    /**
     * Updates the limit from the measurements since the last tick.
     *
     * @param readMicros latencies of completed client reads; copied, so the caller may reuse the histogram
     * @param bytes bytes transferred
     */
    public ThrottleState onTick(long nowMs, Histogram readMicros, long bytes) {
        long lengthMs = Math.max(1, nowMs - lastTickMs);
        lastTickMs = nowMs;
        window.addLast(
                new Interval(nowMs, lengthMs, readMicros.getTotalCount() == 0 ? noReads : readMicros.copy(), bytes));
        dropOld(nowMs);
        if (bytes > 0) {
            lastTransferMs = nowMs;
        }
        Histogram reads = reads();
        long count = reads.getTotalCount();
        long p99 = count < READS_MIN ? 0 : reads.getValueAtPercentile(99);
        Reason reason = state.reason();
        onQuiet(nowMs, p99);
        if (nowMs - lastTransferMs >= FORGET_MS) {
            resetLimit();
        } else if (settings.adaptive() && nowMs - lastTransferMs < WINDOW_MS) {
            reason = onTransfer(nowMs, lengthMs, p99);
        }
        state = describe(reason, p99, count);
        return state;
    }

    /** Keeps the reads until now out of the baseline, because work other than transfers may have slowed them. */
    public void onBusy(long nowMs) {
        lastBusyMs = nowMs;
    }

    private void dropOld(long nowMs) {
        long reads = window.stream()
                .mapToLong(each -> each.readMicros().getTotalCount())
                .sum();
        while (!window.isEmpty()) {
            Interval oldest = window.getFirst();
            long ageMs = nowMs - oldest.endMs();
            reads -= oldest.readMicros().getTotalCount();
            if (ageMs < WINDOW_MS || (ageMs < WINDOW_MS_MAX && reads < READS_MIN)) {
                return;
            }
            window.removeFirst();
        }
    }

    private Histogram reads() {
        Histogram all = noReads;
        for (Interval each : window) {
            if (each.readMicros().getTotalCount() > 0) {
                all = all.getTotalCount() == 0 ? new Histogram(READ_MICROS_MAX, READ_DIGITS) : all;
                all.add(each.readMicros());
            }
        }
        return all;
    }

    private void onQuiet(long nowMs, long p99) {
        Interval oldest = window.getFirst();
        long beganMs = oldest.endMs() - oldest.lengthMs();
        // Use non-overlapping windows, so that no read is counted twice.
        if (p99 > 0 && beganMs >= Math.max(lastTransferMs + SETTLE_MS, lastBusyMs) && beganMs >= lastQuietMs) {
            quietWindows = Math.min(quietWindows + 1, QUIET_WINDOWS_REMEMBERED);
            quietMicros += (p99 - quietMicros) / quietWindows;
            lastQuietMs = nowMs;
        }
    }

    private Reason onTransfer(long nowMs, long lengthMs, long p99) {
        boolean holds = nowMs - lastCutMs < HOLD_MS;
        followAmbientLatency(nowMs, p99);
        if (p99 > slowMicros()) {
            return backOff(nowMs);
        }
        if (limit == 0) {
            return Reason.NO_LIMIT;
        }
        if (isSlowdown && (p99 > 0 || nowMs - lastCutMs >= WINDOW_MS_MAX)) {
            isSlowdown = false;
            if (trialRate > limit) {
                limit = trialRate;
                trialEndsMs = nowMs + TRIAL_MS;
            }
        }
        boolean nearlySlow = p99 > (baselineMicros() + slowMicros()) / 2 && nowMs - lastCutMs < TROUBLE_MS;
        if (holds || nearlySlow) {
            return Reason.HOLDS;
        }
        // Do not raise a limit that is not being reached, or it would be far too high when it is needed.
        if (fastest() > limit / 2) {
            boolean nearTrouble =
                    p99 > 0 && trouble > 0 && limit > trouble * NEAR_TROUBLE && nowMs - lastCutMs < TROUBLE_MS;
            double perSecond = nearTrouble ? RAISE_PER_SECOND_NEAR_TROUBLE : RAISE_PER_SECOND;
            limit *= 1 + perSecond * Math.min(lengthMs, 1_000) / 1000;
        }
        return Reason.RECOVERS;
    }

    private void followAmbientLatency(long nowMs, long p99) {
        if (p99 == 0) {
            return;
        }
        if (p99 <= slowAbove(quietP99Micros())) {
            ambientMicros = 0;
        } else if (p99 < ambientMicros / 2 || (isSlowdown && isAtFloor() && nowMs - loweredMs >= FUTILE_MS)) {
            ambientMicros = p99;
        }
    }

    private boolean isAtFloor() {
        return limit > 0 && limit <= settings.effectiveMinimum();
    }

    private void beginSlowdown(long nowMs, double used) {
        isSlowdown = true;
        loweredMs = nowMs;
        failedTrials = nowMs <= trialEndsMs ? failedTrials + 1 : 0;
        trouble = failedTrials == 0 ? 0 : used;
        // The cause of the slowdown may have stalled the transfers too, so the first trial restores the limit.
        trialRate = switch (failedTrials) {
            case 0 -> Math.max(limit, used);
            case 1 -> used * CUT;
            default -> 0;
        };
    }

    private Reason backOff(long nowMs) {
        double used = limit == 0 ? fastest() : Math.min(limit, fastest());
        if (!isSlowdown) {
            beginSlowdown(nowMs, used);
        }
        if (!isAtFloor()) {
            limit = Math.max((double) settings.effectiveMinimum(), used * CUT);
            loweredMs = nowMs;
        }
        lastCutMs = nowMs;
        // Discard the slow reads. Only reads after the cut show whether it was enough.
        window.removeIf(each -> each.endMs() < nowMs);
        Interval last = window.removeLast();
        window.addLast(new Interval(last.endMs(), last.lengthMs(), noReads, last.bytes()));
        return limit <= settings.effectiveMinimum() ? Reason.FLOOR : Reason.READS_ARE_SLOW;
    }

    private double fastest() {
        return window.stream().mapToDouble(Interval::bytesPerSecond).max().orElse(0);
    }

    private void resetLimit() {
        limit = 0;
        trouble = 0;
        isSlowdown = false;
        ambientMicros = 0;
    }

    private long quietP99Micros() {
        return quietWindows == 0 ? settings.assumedQuietMicros() : Math.max(1, Math.round(quietMicros));
    }

    private long baselineMicros() {
        return Math.max(quietP99Micros(), ambientMicros);
    }

    private long slowMicros() {
        return slowAbove(baselineMicros());
    }

    private long slowAbove(long quiet) {
        return quiet + Math.max(quiet * (settings.slowPercent() - 100) / 100, NOTICED_MICROS);
    }

    private ThrottleState describe(Reason reason, long p99, long reads) {
        long ofItsOwn = settings.adaptive() ? Math.round(limit) : 0;
        long effective = settings.atMost(ofItsOwn);
        Reason why;
        if (effective == 0) {
            why = Reason.NO_LIMIT;
        } else if (ofItsOwn == 0 || effective < ofItsOwn) {
            why = Reason.MAX;
        } else {
            why = reason == Reason.NO_LIMIT || reason == Reason.MAX ? Reason.HOLDS : reason;
        }
        long moved = Math.round(window.stream().mapToDouble(Interval::bytes).sum()
                * 1000
                / Math.max(1, window.stream().mapToLong(Interval::lengthMs).sum()));
        return new ThrottleState(effective, why, p99, reads, quietP99Micros(), quietWindows > 0, slowMicros(), moved);
    }
}

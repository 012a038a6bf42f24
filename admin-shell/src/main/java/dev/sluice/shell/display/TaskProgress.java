package dev.sluice.shell.display;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.time.Clock;
import dev.sluice.common.time.SystemClock;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the completed units of one task on a {@link ProgressDisplay}. Shows a bar with rate and ETA on a terminal, otherwise one summary
 * line at the end. Thread-safe.
 */
public final class TaskProgress implements AutoCloseable {
    private final String task;
    private final long total;
    private final String unit;
    private final ProgressDisplay display;
    private final Clock clock = new SystemClock();
    private final long startMs = clock.nowMs();
    private final AtomicLong done = new AtomicLong();

    /**
     * @param total the number of units; -1 if unknown
     * @param unit the plural name of the unit
     * @param live true if the stream is a terminal
     */
    public TaskProgress(String task, long total, String unit, PrintStream stream, boolean live) {
        this.task = task;
        this.total = total;
        this.unit = unit;
        this.display = new ProgressDisplay(new PrintWriter(stream, false, UTF_8), live);
        if (live) {
            display.show(bar(0), 0);
        }
    }

    /** Counts more units as done. */
    public void add(long units) {
        done.addAndGet(units);
        if (display.isTerminal()) {
            long elapsedMs = clock.nowMs() - startMs;
            if (display.isDue(elapsedMs)) {
                display.show(bar(elapsedMs), elapsedMs);
            }
        }
    }

    private String bar(long elapsedMs) {
        long count = done.get();
        double perSecond = count * 1000.0 / Math.max(1, elapsedMs);
        String rate = String.format(Locale.ROOT, " %s, %,.0f/s", unit, perSecond);
        if (total <= 0) {
            return task + " " + count + rate;
        }
        int percent = (int) Math.min(100, 100.0 * count / total);
        String estimate = count == 0 || count >= total
                ? ""
                : " ETA " + DisplayFormats.duration((long) ((total - count) / perSecond));
        return task + " " + DisplayFormats.progress(percent) + " " + count + "/" + total + rate + estimate;
    }

    @Override
    public void close() {
        long elapsedMs = clock.nowMs() - startMs;
        display.show(
                display.isTerminal()
                        ? bar(elapsedMs)
                        : String.format(
                                Locale.ROOT, "%s: %,d %s in %.1f s", task, done.get(), unit, elapsedMs / 1000.0),
                elapsedMs);
        display.close();
    }
}

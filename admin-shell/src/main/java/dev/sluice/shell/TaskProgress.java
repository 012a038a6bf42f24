package dev.sluice.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.time.Clock;
import dev.sluice.common.time.SystemClock;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the finished units of one task for a {@link ProgressDisplay}: a bar with rate and estimate on a terminal, one line at the end
 * elsewhere. Safe for use by several threads.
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
     * @param total of the units; -1 if it is not known
     * @param unit plural, as it follows a number
     * @param live the stream is a terminal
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
        String estimate =
                count == 0 || count >= total ? "" : " ETA " + Figures.duration((long) ((total - count) / perSecond));
        return task + " " + Figures.progress(percent) + " " + count + "/" + total + rate + estimate;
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

package dev.sluice.shell.display;

import dev.sluice.common.text.ControlCharacters;
import dev.sluice.common.text.TerminalWriter;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Renders progress. On a terminal new lines replace the previous ones. Elsewhere lines are appended, and only when a step or an
 * interval has passed, so that a log stays short. Safe for use by several threads.
 */
public final class ProgressDisplay implements AutoCloseable {
    private static final long TERMINAL_INTERVAL_MS = 200;
    private static final long PLAIN_INTERVAL_MS = 10_000;

    private static final String ERASE_BELOW = "\u001b[J";
    private static final String WRAP_OFF = "\u001b[?7l";
    private static final String WRAP_ON = "\u001b[?7h";

    private final PrintWriter out;
    private final boolean isTerminal;
    private final Set<String> topics = new HashSet<>();
    private volatile long shownAtMs;
    private @Nullable Object lastStep;
    private int linesOnScreen;

    public ProgressDisplay(PrintWriter out, boolean isTerminal) {
        this.out = out;
        this.isTerminal = isTerminal;
    }

    boolean isTerminal() {
        return isTerminal;
    }

    /** True if the interval since the last {@link #show} has passed. */
    public boolean isDue(long elapsedMs) {
        return elapsedMs - shownAtMs >= (isTerminal ? TERMINAL_INTERVAL_MS : PLAIN_INTERVAL_MS);
    }

    /** Shows a line, and starts the next interval. */
    public synchronized void show(String line, long elapsedMs) {
        shownAtMs = elapsedMs;
        render(List.of(line));
    }

    /** Shows the lines on a terminal, and elsewhere only if {@code step} differs from that of the previous call. */
    public synchronized void showStep(Object step, List<String> lines) {
        if (isTerminal || !step.equals(lastStep)) {
            lastStep = step;
            render(lines);
        }
    }

    /** If the topic is new, makes the next {@link #showStep} print even an unchanged step. */
    synchronized void repeatStepOnceFor(String topic) {
        if (topics.add(topic)) {
            lastStep = null;
        }
    }

    /** Prints a permanent line that later progress updates do not erase. */
    public synchronized void println(String line) {
        erase();
        out.println(ControlCharacters.escape(line));
        out.flush();
    }

    private void render(List<String> given) {
        List<String> lines = given.stream().map(ControlCharacters::escape).toList();
        if (isTerminal) {
            erase();
            // Wrapping is disabled because it would break the line count used to erase. The cursor stays on the last
            // line, so an interleaved log message continues that line and is not erased with it.
            TerminalWriter.control(out, WRAP_OFF + String.join(System.lineSeparator(), lines) + WRAP_ON);
            linesOnScreen = lines.size();
        } else {
            lines.forEach(out::println);
        }
        out.flush();
    }

    private void erase() {
        if (linesOnScreen > 0) {
            TerminalWriter.control(
                    out, "\r" + (linesOnScreen > 1 ? "\u001b[" + (linesOnScreen - 1) + "A" : "") + ERASE_BELOW);
            linesOnScreen = 0;
        }
    }

    /** Removes the progress from a terminal. */
    public synchronized void clear() {
        erase();
        out.flush();
    }

    /** Leaves the last progress on a terminal, with the cursor below it. */
    @Override
    public synchronized void close() {
        if (linesOnScreen > 0) {
            out.println();
            out.flush();
            linesOnScreen = 0;
        }
    }
}

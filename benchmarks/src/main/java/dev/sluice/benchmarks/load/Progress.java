package dev.sluice.benchmarks.load;

import dev.sluice.shell.cli.ConsoleCheck;
import dev.sluice.shell.display.TaskProgress;
import java.io.PrintStream;

/** Creates progress displays on standard error, separate from the results. */
final class Progress {
    private static final PrintStream STREAM = System.err;

    private Progress() {}

    /** @param total the number of units; -1 if unknown */
    static TaskProgress of(String task, long total, String unit) {
        return new TaskProgress(task, total, unit, STREAM, ConsoleCheck.isTerminal());
    }
}

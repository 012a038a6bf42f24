package dev.sluice.shell.cli;

import java.io.PrintWriter;

/** Detects that the result of a command was lost, such as on a full disk or in a closed pipe. */
public final class StandardOutput {
    public static final String FAILURE =
            "the command ran to its end, but its output is incomplete, because standard output cannot be written";

    private StandardOutput() {}

    /** Flushes the command's writer. Both that writer and {@code System.out} below it record a failed write instead of throwing. */
    public static boolean hasFailed(PrintWriter out) {
        return out.checkError() || System.out.checkError();
    }

    /** Returns the exit code of a command. A success becomes 1, with a message, if its output was lost. */
    public static int checked(int exitCode, PrintWriter out, PrintWriter err) {
        if (exitCode != 0 || !hasFailed(out)) {
            return exitCode;
        }
        err.println("ERROR: " + FAILURE);
        err.flush();
        return 1;
    }
}

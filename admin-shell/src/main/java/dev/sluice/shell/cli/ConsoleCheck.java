package dev.sluice.shell.cli;

import java.io.Console;

/** Detects whether the process runs on an interactive terminal. */
public final class ConsoleCheck {
    private ConsoleCheck() {}

    /** True if standard input and output are a terminal. */
    // Since Java 22 a console can exist without a terminal; Console.isTerminal() tells the two cases apart.
    @SuppressWarnings("SystemConsoleNull")
    public static boolean isTerminal() {
        Console console = System.console();
        if (console == null) {
            return false;
        }
        try {
            return (boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (NoSuchMethodException e) {
            return true;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot determine whether the console is a terminal", e);
        }
    }
}

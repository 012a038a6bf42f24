package dev.sluice.shell.cli;

import java.io.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Detects whether the process runs on an interactive terminal. */
public final class ConsoleCheck {
    private ConsoleCheck() {}

    /** True if a command runs on a terminal, but its standard error goes elsewhere, as with {@code 2>errors.log}. */
    public static boolean areErrorsRedirected() {
        try {
            return isTerminal() && !Files.isSameFile(Path.of("/dev/fd/1"), Path.of("/dev/fd/2"));
        } catch (IOException e) {
            return false;
        }
    }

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

package dev.sluice.shell.commands.checkpoint;

import java.nio.file.Path;

/** Converts a location entered in the shell to one that servers can resolve. */
final class ServerPath {
    private ServerPath() {}

    /** Returns a URI unchanged and makes a local path absolute, because servers have a different working directory. */
    static String of(String text) {
        return text.contains("://") || text.startsWith("file:")
                ? text
                : Path.of(text).toAbsolutePath().normalize().toString();
    }
}

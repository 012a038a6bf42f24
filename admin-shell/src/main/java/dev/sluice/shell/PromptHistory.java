package dev.sluice.shell;

import dev.sluice.common.text.Secrets;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import org.jline.reader.impl.history.DefaultHistory;

/**
 * The prompt's history, without secrets. If its file is unusable, for example because the user has no home directory, it warns once and
 * keeps the lines in memory. JLine would print a stack trace for each line.
 */
final class PromptHistory extends DefaultHistory {
    private final Path file;
    private final PrintWriter screen;
    private boolean hasFailed;

    PromptHistory(Path file, PrintWriter screen) {
        this.file = file;
        this.screen = screen;
    }

    @Override
    public void add(Instant time, String line) {
        if (!Secrets.areIn(line)) {
            super.add(time, line);
        }
    }

    @Override
    public void load() {
        makePrivate();
        try {
            super.load();
        } catch (IOException | UncheckedIOException e) {
            giveUpFile(e);
        }
    }

    @Override
    public void save() {
        // JLine would advise changing the permissions of a device such as /dev/null.
        if (hasFailed || (Files.exists(file) && !Files.isRegularFile(file))) {
            return;
        }
        try {
            super.save();
        } catch (IOException e) {
            // JLine saves a line before it ends that line on the screen.
            screen.println();
            giveUpFile(e);
        }
    }

    /** The history may contain values. JLine creates it for its owner only, but merely warns about a file that others can read. */
    private void makePrivate() {
        try {
            if (Files.isRegularFile(file)) {
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
            }
        } catch (IOException e) {
            screen.println("warning: cannot make the history private: " + e.getMessage());
        }
    }

    private void giveUpFile(Exception failure) {
        hasFailed = true;
        String cause = failure.getMessage() + (failure instanceof AccessDeniedException ? ": permission denied" : "");
        screen.println(
                "warning: the history is not saved in " + file + " (" + cause + "); name another file with --history");
    }
}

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
    private int damagedLines;
    private boolean isGivenUp;
    private boolean hasWarned;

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
        try {
            super.load();
        } catch (IOException | UncheckedIOException e) {
            giveUpFile(describe(e));
            return;
        }
        if (damagedLines > size()) {
            giveUpFile("it is not a command history");
        } else {
            makePrivate();
        }
    }

    /** If JLine saw a line fail, it would replace the file with the lines that it keeps in memory, even if it is no history. */
    @Override
    protected void addHistoryLine(Path path, String line) {
        try {
            super.addHistoryLine(path, line);
        } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
            damagedLines++;
        }
    }

    /** After a failure, JLine appends the missing lines with the next one. */
    @Override
    public void save() {
        // JLine would advise changing the permissions of a device such as /dev/null.
        if (isGivenUp || (Files.exists(file) && !Files.isRegularFile(file))) {
            return;
        }
        try {
            super.save();
        } catch (IOException e) {
            warnOnce(describe(e));
        }
    }

    /** The new lines are in the file by now, so a repeated save would duplicate them. */
    @Override
    protected void trimHistory(Path path, int max) {
        try {
            super.trimHistory(path, max);
        } catch (IOException | UncheckedIOException e) {
            giveUpFile(describe(e));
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

    private void giveUpFile(String cause) {
        isGivenUp = true;
        warnOnce(cause);
    }

    private void warnOnce(String cause) {
        if (!hasWarned) {
            hasWarned = true;
            // JLine saves a line before it ends that line on the screen.
            screen.println();
            screen.println("warning: the history is not saved in " + file + " (" + cause
                    + "); name another file with --history");
        }
    }

    private static String describe(Exception failure) {
        return failure.getMessage() + (failure instanceof AccessDeniedException ? ": permission denied" : "");
    }
}

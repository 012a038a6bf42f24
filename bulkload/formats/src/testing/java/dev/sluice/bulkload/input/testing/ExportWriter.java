package dev.sluice.bulkload.input.testing;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;

/** The ways in which Tuesday's export replaces Monday's. Both have the same names, sizes and modification times. */
public enum ExportWriter {
    RSYNC,
    IN_PLACE,
    DELETE_FIRST,
    RENAME,
    LINK;

    private static final int PARTS = 5;
    private static final int ROWS_PER_PART = 4;
    public static final int ROWS = PARTS * ROWS_PER_PART;

    /** Returns the input, a link. Its row {@code key7} has the value {@code mon7}. */
    public static Path writeMonday(Path directory) throws IOException {
        return Files.createSymbolicLink(directory.resolve("current"), write(directory, "mon"));
    }

    /** Returns the file operations that lead to Tuesday's export. */
    public Deque<Callable<?>> steps(Path directory) throws IOException {
        Path served = directory.resolve("mon");
        Path next = write(directory, "tue");
        Deque<Callable<?>> steps = new ArrayDeque<>();
        if (this == RENAME) {
            steps.add(() -> Files.move(served, directory.resolve("old")));
            steps.add(() -> Files.move(next, served));
        } else if (this == LINK) {
            steps.add(() -> Files.move(
                    Files.createSymbolicLink(directory.resolve("next"), next),
                    directory.resolve("current"),
                    ATOMIC_MOVE));
        } else {
            for (int part = 0; part < PARTS; part++) {
                Path target = served.resolve(name(part));
                Path file = this == RSYNC ? served.resolve("." + name(part) + ".Xy12Ab") : target;
                String text = Files.readString(next.resolve(name(part)));
                if (this == DELETE_FIRST) {
                    steps.addFirst(() -> Files.deleteIfExists(target));
                }
                steps.add(() -> Files.writeString(file, text.substring(0, text.length() / 2)));
                steps.add(() -> Files.move(finish(file, text), target, ATOMIC_MOVE));
            }
        }
        return steps;
    }

    /** Each day spreads the keys differently over the parts. */
    private static Path write(Path directory, String day) throws IOException {
        Path export = Files.createDirectories(directory.resolve(day));
        for (int part = 0; part < PARTS; part++) {
            StringBuilder text = new StringBuilder("hash_key,value\n");
            for (int key = (part + (day.equals("mon") ? 0 : 1)) % PARTS; key < ROWS; key += PARTS) {
                text.append("key" + key + "," + day + key + "\n");
            }
            finish(export.resolve(name(part)), text.toString());
        }
        awaitNextTimestamp(directory);
        return export;
    }

    /** The clock of a file system may tick only every few milliseconds. */
    public static void awaitNextTimestamp(Path directory) throws IOException {
        Path probe = Files.writeString(directory.resolve("clock"), "tick");
        FileTime first = Files.getLastModifiedTime(probe);
        while (first.equals(Files.getLastModifiedTime(Files.writeString(probe, "tick")))) {
            Thread.onSpinWait();
        }
        Files.delete(probe);
    }

    private static Path finish(Path file, String text) throws IOException {
        return Files.setLastModifiedTime(Files.writeString(file, text), FileTime.fromMillis(0));
    }

    private static String name(int part) {
        return "part-" + part + ".csv";
    }
}

package dev.sluice.benchmarks.measure;

import dev.sluice.common.command.JsonText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats and writes the progress and the results of benchmarks. */
public final class Output {
    private Output() {}

    public static String text(String format, @Nullable Object... arguments) {
        return String.format(Locale.ROOT, format, arguments);
    }

    /** Prints a line and flushes it. */
    public static void line(PrintWriter out, String format, @Nullable Object... arguments) {
        out.println(text(format, arguments));
        out.flush();
    }

    /** Writes the results as JSON, and creates the file's directory if needed. */
    public static void writeJson(Path file, Map<String, ?> results) throws IOException {
        Path directory = file.toAbsolutePath().getParent();
        if (directory != null) {
            Files.createDirectories(directory);
        }
        Files.writeString(file, JsonText.indented(results) + "\n");
    }
}

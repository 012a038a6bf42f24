package dev.sluice.benchmarks.measure;

import java.io.PrintWriter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats and writes the progress and the results of benchmarks. */
public final class Output {
    private Output() {}

    @SuppressWarnings("AnnotateFormatMethod")
    public static String text(String format, @Nullable Object... arguments) {
        return String.format(Locale.ROOT, format, arguments);
    }

    /** Prints a line and flushes it. */
    public static void line(PrintWriter out, String format, @Nullable Object... arguments) {
        out.println(text(format, arguments));
        out.flush();
    }
}

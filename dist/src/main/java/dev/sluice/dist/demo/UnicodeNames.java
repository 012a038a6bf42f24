package dev.sluice.dist.demo;

import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A real data set available on every machine: the names of the more than 100,000 Unicode characters in the JDK.
 *
 * <p>Written as TSV with a header. The hash key is like {@code U+1F30A}, the sort key is {@code name}, and the value is the name.
 */
final class UnicodeNames {
    /** The first line of the file. */
    static final String HEADER = "hash_key\tsort_key\tvalue";

    private UnicodeNames() {}

    /** Writes the rows; returns how many. */
    static long writeTo(Path file) throws IOException {
        long rows = 0;
        try (BufferedWriter out = Files.newBufferedWriter(file, StandardCharsets.UTF_8)) {
            out.write(HEADER);
            out.write('\n');
            for (int codePoint = 0; codePoint <= Character.MAX_CODE_POINT; codePoint++) {
                String name = nameOf(codePoint);
                if (name != null) {
                    out.write(String.format(Locale.ROOT, "U+%04X\tname\t%s\n", codePoint, name));
                    rows++;
                }
            }
        }
        return rows;
    }

    /** Returns the character's name, or null for unassigned, private-use and surrogate code points. */
    private static @Nullable String nameOf(int codePoint) {
        return switch (Character.getType(codePoint)) {
            case Character.UNASSIGNED, Character.SURROGATE, Character.PRIVATE_USE -> null;
            default -> Character.getName(codePoint);
        };
    }
}

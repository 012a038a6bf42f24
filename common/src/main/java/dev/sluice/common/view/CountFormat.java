package dev.sluice.common.view;

import java.util.Locale;

/** Formats a count with its noun. */
public final class CountFormat {
    private CountFormat() {}

    /** Returns {@code 1 row} or {@code 2,000 rows}. Only for nouns with a regular plural. */
    public static String of(long number, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }
}

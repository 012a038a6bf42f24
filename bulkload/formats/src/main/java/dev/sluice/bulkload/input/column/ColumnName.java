package dev.sluice.bulkload.input.column;

import dev.sluice.common.text.ControlCharacters;

/** Lenient matching and safe display of column and JSON field names. */
public final class ColumnName {
    private static final int CHARACTERS_SHOWN_MAX = 40;

    private ColumnName() {}

    /** Whether the names are equal ignoring case, spaces, hyphens and underscores. */
    public static boolean isSimilar(String one, String other) {
        int i = 0;
        int j = 0;
        while (true) {
            i = skipSeparators(one, i);
            j = skipSeparators(other, j);
            if (i == one.length() || j == other.length()) {
                return i == one.length() && j == other.length();
            }
            if (Character.toLowerCase(one.charAt(i++)) != Character.toLowerCase(other.charAt(j++))) {
                return false;
            }
        }
    }

    /** Formats a name for an error message: truncated, with control characters escaped. */
    public static String formatForMessage(String name) {
        String shown = name.length() <= CHARACTERS_SHOWN_MAX ? name : name.substring(0, CHARACTERS_SHOWN_MAX) + "…";
        return ControlCharacters.escape(shown);
    }

    private static int skipSeparators(String name, int from) {
        int at = from;
        while (at < name.length() && " _-\u00a0".indexOf(name.charAt(at)) >= 0) {
            at++;
        }
        return at;
    }
}

package dev.sluice.meta.admin;

/** Validates app names, which become path components in block stores. */
final class AppNames {
    private static final int LENGTH_MAX = 255;

    /** The rule as stated in error messages. */
    static final String RULE = "use 1 to " + LENGTH_MAX + " characters, without slashes or control characters";

    private AppNames() {}

    static boolean isAllowed(String name) {
        return !name.isEmpty()
                && name.length() <= LENGTH_MAX
                && !name.equals(".")
                && !name.equals("..")
                && name.chars().noneMatch(c -> c == '/' || c == '\\' || Character.isISOControl(c));
    }
}

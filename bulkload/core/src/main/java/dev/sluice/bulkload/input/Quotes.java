package dev.sluice.bulkload.input;

/** Tells fields in quotes from fields with quotes. */
final class Quotes {
    private Quotes() {}

    static boolean areAround(String field) {
        return field.length() >= 2
                && field.startsWith("\"")
                && field.endsWith("\"")
                && withoutDoubled(field).indexOf('"') < 0;
    }

    /** True for {@code "says ""hi"""}, which nobody means as it stands. */
    static boolean areDoubledIn(String field) {
        return areAround(field) && field.indexOf('"', 1) < field.length() - 1;
    }

    private static String withoutDoubled(String field) {
        return field.substring(1, field.length() - 1).replace("\"\"", "");
    }
}

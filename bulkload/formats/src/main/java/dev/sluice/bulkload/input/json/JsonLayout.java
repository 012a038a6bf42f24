package dev.sluice.bulkload.input.json;

/** Detects from the start of a JSON input whether it has one value per line. It does not parse the values. */
final class JsonLayout {
    private final byte[] head;
    /** A stack of the opening brackets of unclosed objects and arrays. */
    private final StringBuilder open = new StringBuilder();

    private int at;
    /** The last character of the first line that is neither whitespace nor inside a string. */
    private int last;

    private JsonLayout(byte[] head) {
        this.head = head;
    }

    /**
     * Returns false if the first value is an array, spans several lines, or shares its line with another value. A line that is malformed or
     * longer than the sample counts as one value.
     */
    static boolean hasLines(byte[] head) {
        return new JsonLayout(head).hasLines();
    }

    static boolean isArray(byte[] head) {
        return new JsonLayout(head).next() == '[';
    }

    private boolean hasLines() {
        int first = next();
        if (first != '{') {
            return first != '[';
        }
        for (; at < head.length && !isLineEnd(head[at]); at++) {
            int character = head[at];
            if (character == '"' && !skipText()) {
                return true;
            }
            if (character == '{' || character == '[') {
                open.append((char) character);
            } else if (character == '}' || character == ']') {
                open.setLength(open.length() - 1);
            }
            if (!isBlank(character)) {
                last = character;
            }
            if (open.isEmpty()) {
                at++;
                return isLineOver();
            }
        }
        return !continuesValue(next());
    }

    /** Advances {@code at} to the next non-whitespace character and returns it, or -1 at the end. */
    private int next() {
        while (at < head.length && (isBlank(head[at]) || isLineEnd(head[at]))) {
            at++;
        }
        return at < head.length ? head[at] : -1;
    }

    /** Skips a string. Returns false if it does not end on its line. */
    private boolean skipText() {
        for (at++; at < head.length && !isLineEnd(head[at]); at++) {
            if (head[at] == '"') {
                return true;
            }
            if (head[at] == '\\') {
                at++;
            }
        }
        return false;
    }

    private boolean isLineOver() {
        while (at < head.length && isBlank(head[at])) {
            at++;
        }
        return at >= head.length || isLineEnd(head[at]);
    }

    /** Whether the first character of the next line can continue the first line's value. */
    private boolean continuesValue(int next) {
        boolean isInObject = open.charAt(open.length() - 1) == '{';
        return switch (last) {
            case '{' -> next == '"' || next == '}';
            case ',' -> next == '"' || (next >= 0 && !isInObject);
            case '[', ':' -> next >= 0;
            default -> next == ',' || next == ':' || next == (isInObject ? '}' : ']');
        };
    }

    private static boolean isBlank(int character) {
        return character == ' ' || character == '\t' || character == '\r';
    }

    private static boolean isLineEnd(int character) {
        return character == '\n';
    }
}

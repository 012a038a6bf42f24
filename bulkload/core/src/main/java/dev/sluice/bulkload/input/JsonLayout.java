package dev.sluice.bulkload.input;

/** Tells from its beginning whether each line of a JSON text is a value of its own. What a value holds is not looked at. */
final class JsonLayout {
    private final byte[] head;
    /** Objects and arrays that are open, by how they began. */
    private final StringBuilder open = new StringBuilder();

    private int at;
    /** The last character of the first line that is neither a blank nor inside of a text. */
    private int last;

    private JsonLayout(byte[] head) {
        this.head = head;
    }

    /**
     * False if the first value is an array, goes on behind its line, or has another one behind it there. A line that is broken, or
     * longer than the beginning that is known, counts as a value.
     */
    static boolean hasLines(byte[] head) {
        return new JsonLayout(head).hasLines();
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
        return !goesOn(next());
    }

    /** The next character that is no blank, or -1; {@code at} is its place. */
    private int next() {
        while (at < head.length && (isBlank(head[at]) || isLineEnd(head[at]))) {
            at++;
        }
        return at < head.length ? head[at] : -1;
    }

    /** False if the text has no end on its line. */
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

    /** Whether the value of the first line may go on with that character, the first on another line. */
    private boolean goesOn(int next) {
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

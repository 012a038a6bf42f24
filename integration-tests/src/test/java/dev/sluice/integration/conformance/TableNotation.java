package dev.sluice.integration.conformance;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Tokenizes the lines of a conformance table, and converts between its notation and bytes. */
final class TableNotation {
    private TableNotation() {}

    /** Splits at spaces outside brackets. */
    static List<String> of(String line) {
        return split(line.trim(), ' ');
    }

    /** The elements of {@code [a,b]}. */
    static List<String> elements(String list) {
        if (!list.startsWith("[") || !list.endsWith("]")) {
            throw new IllegalArgumentException("'" + list + "' is no list");
        }
        return split(list.substring(1, list.length() - 1), ',');
    }

    /** Splits at the first colon. The second part is empty if there is no colon. */
    static String[] pair(String text) {
        int colon = text.indexOf(':');
        return colon < 0 ? new String[] {text, ""} : new String[] {text.substring(0, colon), text.substring(colon + 1)};
    }

    /** Decodes text: {@code ''} is empty, {@code \x0a} a byte, {@code \s} a space, and {@code a*1000} a repetition. */
    static byte[] bytes(String text) {
        if (text.equals("''")) {
            return new byte[0];
        }
        int star = text.lastIndexOf('*');
        if (star > 0) {
            byte[] one = bytes(text.substring(0, star));
            ByteArrayOutputStream many = new ByteArrayOutputStream();
            for (int i = Integer.parseInt(text.substring(star + 1)); i > 0; i--) {
                many.writeBytes(one);
            }
            return many.toByteArray();
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '\\' && text.charAt(i + 1) == 'x') {
                bytes.write(Integer.parseInt(text.substring(i + 2, i + 4), 16));
                i += 3;
            } else if (c == '\\' && text.charAt(i + 1) == 's') {
                bytes.write(' ');
                i++;
            } else {
                bytes.write(c);
            }
        }
        return bytes.toByteArray();
    }

    /** Formats bytes in the table's notation. */
    static String text(byte[] bytes) {
        StringBuilder text = new StringBuilder();
        for (byte b : bytes) {
            boolean plain = b > ' ' && b < 0x7f && b != '\\' && b != ':' && b != ',' && b != '*';
            text.append(
                    plain
                            ? String.valueOf((char) b)
                            : b == ' ' ? "\\s" : String.format(Locale.ROOT, "\\x%02x", b & 0xff));
        }
        return bytes.length > 40 ? bytes.length + "-bytes" : text.toString();
    }

    private static List<String> split(String text, char separator) {
        List<String> words = new ArrayList<>();
        int depth = 0;
        StringBuilder word = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            depth += c == '[' ? 1 : c == ']' ? -1 : 0;
            if (c == separator && depth == 0) {
                if (separator != ' ' || word.length() > 0) {
                    words.add(word.toString());
                }
                word.setLength(0);
            } else {
                word.append(c);
            }
        }
        if (word.length() > 0) {
            words.add(word.toString());
        }
        return words;
    }
}

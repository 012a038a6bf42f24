package dev.sluice.bulkload.rows;

import dev.sluice.common.data.StoredKey;
import dev.sluice.common.text.ControlCharacters;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Formats a stored key for error messages. */
public final class KeyText {
    private static final int BYTES_SHOWN_MAX = 64;

    private KeyText() {}

    /** Quotes the hash key and the sort key of a valid key, unless they are long or no text. */
    public static String ofParts(byte[] key) {
        String hashKey = new String(StoredKey.hashKey(key), StandardCharsets.UTF_8);
        String sortKey = new String(StoredKey.sortKey(key), StandardCharsets.UTF_8);
        String text = "the key '" + hashKey + "'" + (sortKey.isEmpty() ? "" : " with the field '" + sortKey + "'");
        return key.length > 2 * BYTES_SHOWN_MAX || text.contains("\ufffd") || ControlCharacters.occurIn(text)
                ? of(key, key.length)
                : text;
    }

    /** Returns the key in hex, truncated if long, followed by its printable characters. */
    public static String of(byte[] key, int length) {
        int shown = Math.min(length, BYTES_SHOWN_MAX);
        StringBuilder text = new StringBuilder("key ").append(HexFormat.of().formatHex(key, 0, shown));
        if (shown < length) {
            text.append("… (").append(length).append(" bytes)");
        }
        String readable = new String(key, 0, shown, StandardCharsets.ISO_8859_1).replaceAll("[^ -~]", ".");
        return text.append(" '").append(readable).append('\'').toString();
    }
}

package dev.sluice.bulkload.rows;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Formats a stored key for error messages. */
public final class KeyText {
    private static final int BYTES_SHOWN_MAX = 64;

    private KeyText() {}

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

package dev.sluice.bulkload.input.text;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * The encoding detected from the first bytes of a text.
 *
 * @param length length of the byte order mark, which is not part of the text
 */
public record ByteOrderMark(Charset encoding, int length) {
    public static final int BYTES_MAX = 4;

    public static boolean isUtf8At(byte[] text, int at) {
        return text[at] == (byte) 0xef && text[at + 1] == (byte) 0xbb && text[at + 2] == (byte) 0xbf;
    }

    public static Optional<ByteOrderMark> of(byte[] first) {
        if (begins(first, 0xef, 0xbb, 0xbf)) {
            return Optional.of(new ByteOrderMark(StandardCharsets.UTF_8, 3));
        }
        if (begins(first, 0xff, 0xfe, 0, 0)) {
            return Optional.of(new ByteOrderMark(Charset.forName("UTF-32LE"), 4));
        }
        if (begins(first, 0, 0, 0xfe, 0xff)) {
            return Optional.of(new ByteOrderMark(Charset.forName("UTF-32BE"), 4));
        }
        if (begins(first, 0xff, 0xfe)) {
            return Optional.of(new ByteOrderMark(StandardCharsets.UTF_16LE, 2));
        }
        if (begins(first, 0xfe, 0xff)) {
            return Optional.of(new ByteOrderMark(StandardCharsets.UTF_16BE, 2));
        }
        return ofZeros(first);
    }

    /** Detects UTF-16 without a byte order mark if the text begins with two ASCII characters. */
    private static Optional<ByteOrderMark> ofZeros(byte[] first) {
        if (first.length < BYTES_MAX) {
            return Optional.empty();
        }
        if (first[0] > 0 && first[1] == 0 && first[2] > 0 && first[3] == 0) {
            return Optional.of(new ByteOrderMark(StandardCharsets.UTF_16LE, 0));
        }
        if (first[0] == 0 && first[1] > 0 && first[2] == 0 && first[3] > 0) {
            return Optional.of(new ByteOrderMark(StandardCharsets.UTF_16BE, 0));
        }
        return Optional.empty();
    }

    private static boolean begins(byte[] bytes, int... with) {
        if (bytes.length < with.length) {
            return false;
        }
        for (int i = 0; i < with.length; i++) {
            if ((bytes[i] & 0xff) != with[i]) {
                return false;
            }
        }
        return true;
    }
}

package dev.sluice.bulkload.input.json;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Validates and unescapes the JSON strings of a text, eight bytes at a time. The text must end with a line feed, followed by {@link
 * SliceParser#PADDING_BYTES} of any content.
 */
final class JsonStrings {
    static final int INVALID = -1;

    private static final VarHandle WORD = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long ONES = 0x0101010101010101L;
    private static final long HIGH_BITS = 0x8080808080808080L;
    private static final long QUOTES = ONES * '"';
    private static final long BACKSLASHES = ONES * '\\';
    private static final long SPACES = ONES * ' ';
    private static final String ESCAPED = "\"\\\b\f\n\r\t/";
    private static final String ESCAPES = "\"\\bfnrt/";
    private static final byte[] HEX = "0123456789ABCDEF".getBytes(US_ASCII);

    /** The byte that each one-letter escape stands for; 0 for other letters. */
    private static final byte[] UNESCAPED = new byte[256];

    static {
        for (int i = 0; i < ESCAPES.length(); i++) {
            UNESCAPED[ESCAPES.charAt(i)] = (byte) ESCAPED.charAt(i);
        }
    }

    /** Holds text that differs from its source. The array is replaced when it grows. */
    byte[] out = new byte[1024];

    int outLength;

    /** Counts the strings that had escapes. */
    int escapedCount;

    private byte[] text = {};

    void start(byte[] newText) {
        text = newText;
    }

    static long word(byte[] bytes, int at) {
        return (long) WORD.get(bytes, at);
    }

    /**
     * Reads a string. If it has escapes, appends its content to {@link #out}, which is then never empty.
     *
     * @param from offset after the opening quote
     * @return the offset of the closing quote, or {@link #INVALID}, also for an unpaired surrogate
     */
    int read(int from) {
        int at = from;
        while (true) {
            long special = special(word(text, at));
            if (special == 0) {
                at += Long.BYTES;
                continue;
            }
            at += Long.numberOfTrailingZeros(special) >>> 3;
            byte found = text[at];
            if (found == '"') {
                return at;
            }
            if (found == '\\') {
                return unescape(from, at);
            }
            do {
                int length = characterBytes(at);
                if (length == 0) {
                    return INVALID;
                }
                at += length;
            } while (text[at] < 0);
        }
    }

    /** Appends a valid object or array as {@link JsonFieldScanner#compact} writes it. */
    void appendCompact(int from, int to) {
        for (int at = from; at < to; at++) {
            byte next = text[at];
            if (next == '"') {
                int start = outLength;
                int end = read(at + 1);
                if (outLength == start) {
                    append(text, at, end + 1 - at);
                } else {
                    escapeFrom(start, end + 1 - at);
                }
                at = end;
            } else if (next > ' ') {
                reserve(outLength + 1);
                out[outLength++] = next;
            }
        }
    }

    void append(byte[] bytes, int from, int length) {
        reserve(outLength + length);
        System.arraycopy(bytes, from, out, outLength, length);
        outLength += length;
    }

    /** Turns the end of the output into a JSON string with the fewest escapes, which is no longer than its source. */
    private void escapeFrom(int start, int sourceBytes) {
        reserve(outLength + sourceBytes);
        int to = outLength;
        out[to++] = '"';
        for (int at = start; at < outLength; at++) {
            byte next = out[at];
            if (next < 0 || (next >= ' ' && next != '"' && next != '\\')) {
                out[to++] = next;
                continue;
            }
            out[to++] = '\\';
            int letter = ESCAPED.indexOf(next);
            if (letter >= 0) {
                out[to++] = (byte) ESCAPES.charAt(letter);
            } else {
                out[to++] = 'u';
                out[to++] = '0';
                out[to++] = '0';
                out[to++] = HEX[next >> 4];
                out[to++] = HEX[next & 0xf];
            }
        }
        out[to++] = '"';
        System.arraycopy(out, outLength, out, start, to - outLength);
        outLength = start + to - outLength;
    }

    private int unescape(int from, int firstEscape) {
        escapedCount++;
        append(text, from, firstEscape - from);
        int at = unescapeQuotes(firstEscape);
        byte[] source = text;
        byte[] target = out;
        int to = outLength;
        while (true) {
            if (to > target.length - 2 * Long.BYTES) {
                reserve(to + 2 * Long.BYTES);
                target = out;
            }
            long word = word(source, at);
            WORD.set(target, to, word);
            long special = special(word);
            if (special == 0) {
                at += Long.BYTES;
                to += Long.BYTES;
                continue;
            }
            int plain = Long.numberOfTrailingZeros(special) >>> 3;
            at += plain;
            to += plain;
            byte found = source[at];
            if (found == '\\' && UNESCAPED[source[at + 1] & 0xff] != 0) {
                target[to++] = UNESCAPED[source[at + 1] & 0xff];
                at += 2;
                continue;
            }
            outLength = to;
            if (found == '"') {
                return at;
            }
            at = found == '\\' ? appendCodePoint(at) : appendCharacter(at);
            if (at == INVALID) {
                return INVALID;
            }
            to = outLength;
        }
    }

    /**
     * Appends whole words while they have only ASCII text and escaped quotes, as JSON inside a string does. The fixed stride avoids a
     * mispredicted branch for each escape. Returns the offset at which to continue.
     */
    private int unescapeQuotes(int from) {
        int at = from;
        int to = outLength;
        // Marks the first byte of a word if the previous word ended with a backslash.
        long carry = 0;
        for (; to <= out.length - Long.BYTES; at += Long.BYTES) {
            long word = word(text, at);
            long backslashes = ~((word ^ BACKSLASHES) + ~HIGH_BITS) & HIGH_BITS;
            long quotes = ~((word ^ QUOTES) + ~HIGH_BITS) & HIGH_BITS;
            long notAsciiText = ((word - SPACES) | word) & HIGH_BITS;
            if ((notAsciiText | (quotes ^ (backslashes << Byte.SIZE | carry))) != 0) {
                break;
            }
            carry = backslashes >>> (Long.SIZE - Byte.SIZE);
            int kept = Long.BYTES - Long.bitCount(backslashes);
            do {
                word = withoutFirst(word, backslashes);
                backslashes = (backslashes & (backslashes - 1)) >>> Byte.SIZE;
                word = withoutFirst(word, backslashes);
                backslashes = (backslashes & (backslashes - 1)) >>> Byte.SIZE;
            } while (backslashes != 0);
            WORD.set(out, to, word);
            to += kept;
        }
        outLength = to;
        return carry == 0 ? at : at - 1;
    }

    /** Removes the first byte whose high bit is set in the marks, if there is one. */
    private static long withoutFirst(long word, long marks) {
        long before = ((marks & -marks) >>> (Byte.SIZE - 1)) - 1;
        return (word & before) | ((word >>> Byte.SIZE) & ~before);
    }

    private int appendCharacter(int at) {
        int length = characterBytes(at);
        WORD.set(out, outLength, word(text, at));
        outLength += length;
        return length == 0 ? INVALID : at + length;
    }

    /** Appends one or two escapes with four hexadecimal digits as UTF-8. */
    private int appendCodePoint(int escape) {
        int point = codeUnit(escape);
        int next = escape + 6;
        if (point < 0) {
            return INVALID;
        }
        if (Character.isSurrogate((char) point)) {
            int low = codeUnit(next);
            if (low < 0 || !Character.isSurrogatePair((char) point, (char) low)) {
                return INVALID;
            }
            point = Character.toCodePoint((char) point, (char) low);
            next += 6;
        }
        int following = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
        out[outLength++] = (byte) (following == 0 ? point : (0xff80 >> following) | (point >> (6 * following)));
        while (following-- > 0) {
            out[outLength++] = (byte) (0x80 | ((point >> (6 * following)) & 0x3f));
        }
        return next;
    }

    /** Returns a negative number if the escape is invalid. */
    private int codeUnit(int escape) {
        if (text[escape] != '\\' || text[escape + 1] != 'u') {
            return INVALID;
        }
        int unit = 0;
        for (int at = escape + 2; at < escape + 6; at++) {
            unit = unit << 4 | Character.digit(text[at] & 0xff, 16);
        }
        return unit;
    }

    /** The length of the well-formed multi-byte UTF-8 character at the offset; 0 if there is none. */
    private int characterBytes(int at) {
        int lead = text[at] & 0xff;
        int second = text[at + 1] & 0xff;
        int low = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
        int high = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
        if (lead < 0xc2 || lead > 0xf4 || second < low || second > high) {
            return 0;
        }
        int length = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
        boolean isComplete =
                (length < 3 || (text[at + 2] & 0xc0) == 0x80) && (length < 4 || (text[at + 3] & 0xc0) == 0x80);
        return isComplete ? length : 0;
    }

    private void reserve(int length) {
        if (length > out.length) {
            out = Arrays.copyOf(out, Math.max(length, 2 * out.length));
        }
    }

    /** The lowest set bit marks the first quote, backslash, control character or non-ASCII byte. Higher bits may be false positives. */
    private static long special(long word) {
        return (((word ^ QUOTES) - ONES) | ((word ^ BACKSLASHES) - ONES) | (word - SPACES) | word) & HIGH_BITS;
    }
}

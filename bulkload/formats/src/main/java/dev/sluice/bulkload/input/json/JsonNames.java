package dev.sluice.bulkload.input.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Recognizes the field names that recur in a text without decoding them again, and detects duplicate names in an object. */
final class JsonNames {
    private static final int CACHE_BITS = 10;
    private static final int SEEN_BITS = 12;
    private static final long MIX = 0x9e3779b97f4a7c15L;
    private static final long OBJECT_MIX = 0xc2b2ae3d27d4eb4fL;

    /** Keeps the table of seen names at most half full. */
    private static final int NAMES_PER_LINE_MAX = 1 << (SEEN_BITS - 1);

    private final Predicate<String> isWanted;
    private final @Nullable Name[] cache = new Name[1 << CACHE_BITS];
    private final long[] seen = new long[1 << SEEN_BITS];
    private final int[] seenOnLine = new int[1 << SEEN_BITS];
    private int line;
    private int namesOfLine;

    private record Name(
            @SuppressWarnings("ArrayRecordComponent") byte[] bytes,
            long hash,
            @Nullable String ifWanted) {}

    JsonNames(Predicate<String> isWanted) {
        this.isWanted = isWanted;
    }

    /** Hashes a name. Names of the same length up to eight bytes have different hashes. Eight readable bytes must follow the name. */
    static long hash(byte[] bytes, int from, int length) {
        long hash = length * MIX;
        int at = from;
        int left = length;
        for (; left > Long.BYTES; left -= Long.BYTES, at += Long.BYTES) {
            hash = Long.rotateLeft((hash ^ JsonStrings.word(bytes, at)) * MIX, 29);
        }
        long mask = left == 0 ? 0 : -1L >>> (Byte.SIZE * (Long.BYTES - left));
        return (hash ^ (JsonStrings.word(bytes, at) & mask)) * MIX;
    }

    void startLine() {
        if (++line == 0) {
            Arrays.fill(seenOnLine, 0);
            line = 1;
        }
        namesOfLine = 0;
    }

    /**
     * Returns false if the object may already have the name, or if the line has too many names.
     *
     * @param object any number that identifies the object within its line
     */
    boolean add(int object, long hash) {
        long key = hash + object * OBJECT_MIX;
        int slot = (int) (key >>> (Long.SIZE - SEEN_BITS));
        for (; seenOnLine[slot] == line; slot = (slot + 1) & (seen.length - 1)) {
            if (seen[slot] == key) {
                return false;
            }
        }
        seen[slot] = key;
        seenOnLine[slot] = line;
        return ++namesOfLine <= NAMES_PER_LINE_MAX;
    }

    /** Returns the name if a selected path may refer to it, and otherwise null. */
    @Nullable
    String ifWanted(byte[] bytes, int from, int length, long hash) {
        int slot = (int) (hash >>> (Long.SIZE - CACHE_BITS));
        Name known = cache[slot];
        if (known == null
                || known.hash != hash
                || known.bytes.length != length
                || (length > Long.BYTES && !Arrays.equals(known.bytes, 0, length, bytes, from, from + length))) {
            String name = new String(bytes, from, length, UTF_8);
            known = new Name(Arrays.copyOfRange(bytes, from, from + length), hash, isWanted.test(name) ? name : null);
            cache[slot] = known;
        }
        return known.ifWanted;
    }
}

package dev.sluice.replica.request;

import dev.sluice.common.data.StoredKey;
import java.util.Arrays;

/** A range of stored keys with inclusive or exclusive bounds. An empty stop key means no upper bound. */
final class KeyRange {
    /** No hash key has this length. */
    static final byte[] END_OF_TABLE = {-1, -1};

    private byte[] start;
    private boolean startInclusive;
    private byte[] stop;
    private boolean stopInclusive;

    KeyRange(byte[] start, boolean startInclusive, byte[] stop, boolean stopInclusive) {
        this.start = start;
        this.startInclusive = startInclusive;
        this.stop = stop;
        this.stopInclusive = stopInclusive;
    }

    /** Raises the lower bound to the key, inclusive. */
    void startAtLeast(byte[] key) {
        if (Arrays.compareUnsigned(start, key) < 0) {
            start = key;
            startInclusive = true;
        }
    }

    /** Narrows the range to keys with the prefix. */
    void keepPrefix(byte[] prefix) {
        startAtLeast(prefix);
        byte[] behind = StoredKey.after(prefix);
        if (behind.length > 0 && (stop.length == 0 || Arrays.compareUnsigned(stop, behind) >= 0)) {
            stop = behind;
            stopInclusive = false;
        }
    }

    boolean isEmpty() {
        if (stop.length == 0) {
            return false;
        }
        int order = Arrays.compareUnsigned(start, stop);
        return order > 0 || (order == 0 && !(startInclusive && stopInclusive));
    }

    boolean endsAtOrAfter(byte[] key) {
        if (stop.length == 0) {
            return true;
        }
        int order = Arrays.compareUnsigned(key, stop);
        return order < 0 || (order == 0 && stopInclusive);
    }

    boolean beginsBefore(byte[] key) {
        int order = Arrays.compareUnsigned(start, key);
        return order < 0 || (order == 0 && startInclusive);
    }

    /** The lower bound, inclusive. */
    byte[] first() {
        return startInclusive ? start : Arrays.copyOf(start, start.length + 1);
    }

    /** The upper bound, exclusive. */
    byte[] end() {
        if (stop.length == 0) {
            return END_OF_TABLE;
        }
        return stopInclusive ? Arrays.copyOf(stop, stop.length + 1) : stop;
    }

    byte[] start() {
        return start;
    }

    byte[] stop() {
        return stop;
    }
}

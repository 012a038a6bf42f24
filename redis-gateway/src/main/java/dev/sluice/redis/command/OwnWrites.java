package dev.sluice.redis.command;

import java.util.Arrays;
import java.util.BitSet;

/** The keys that a connection may have written, in at most 1 KiB. It reads those from primaries only. */
final class OwnWrites {
    private static final int BITS = 8191;

    private final BitSet hashes = new BitSet(0);

    void add(byte[] key) {
        hashes.set(bitOf(key));
    }

    boolean mayAffect(Commands.Command read, Arguments args) {
        if (hashes.isEmpty()) {
            return false;
        }
        for (int i = 0; i < read.keyCount(args); i++) {
            if (hashes.get(bitOf(read.key(args, i)))) {
                return true;
            }
        }
        return read.lastKey() == 0;
    }

    private static int bitOf(byte[] key) {
        return Math.floorMod(Arrays.hashCode(key), BITS);
    }
}

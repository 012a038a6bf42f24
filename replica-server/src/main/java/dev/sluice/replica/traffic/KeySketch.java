package dev.sluice.replica.traffic;

import dev.sluice.common.data.PartitionHash;
import dev.sluice.wire.Blob;
import dev.sluice.wire.admin.CountedKey;
import dev.sluice.wire.admin.KeyMeasure;
import dev.sluice.wire.admin.KeyTraffic;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds the heaviest keys of a stream in fixed memory. A key's hash selects a bucket, which is a weighted Misra-Gries summary: it keeps
 * every key with more than a fifth of the bucket's weight, or about 0.3 % of the stream. A key is counted exactly from the time it gets
 * its slot, so no count is too high. Thread-safe.
 */
final class KeySketch {
    private static final int KEY_BYTES_MAX = 128;
    private static final int BUCKET_BITS = 6;
    private static final int BUCKET_SLOTS = 4;
    private static final int SLOTS = BUCKET_SLOTS << BUCKET_BITS;
    private static final int SEEN_BITS = 12;
    private static final int REPORTED_MAX = 16;

    private final long[] hashes = new long[SLOTS];

    /** The weight of each slot's key that other keys have not canceled. A slot without credit may be taken. */
    private final long[] credits = new long[SLOTS];

    private final long[] amounts = new long[SLOTS];
    private final long[] requests = new long[SLOTS];

    /** One byte more than is reported, which shows that a key is truncated. */
    private final byte[][] keys = new byte[SLOTS][];

    /** Estimates the number of distinct keys by linear counting. */
    private final BitSet seen = new BitSet(1 << SEEN_BITS);

    private long totalAmount;
    private long totalRequests;
    private long throttled;

    /** May keep the array. */
    synchronized void add(byte[] key, long amount) {
        long hash = mix(PartitionHash.of(key));
        totalAmount += amount;
        totalRequests++;
        seen.set((int) (hash >>> (Long.SIZE - SEEN_BITS)));
        int first = (int) (hash >>> (Long.SIZE - BUCKET_BITS)) * BUCKET_SLOTS;
        int weakest = first;
        for (int slot = first; slot < first + BUCKET_SLOTS; slot++) {
            if (hashes[slot] == hash && requests[slot] > 0) {
                credits[slot] += amount;
                amounts[slot] += amount;
                requests[slot]++;
                return;
            }
            weakest = credits[slot] < credits[weakest] ? slot : weakest;
        }
        long canceled = Math.min(amount, credits[weakest]);
        for (int slot = first; slot < first + BUCKET_SLOTS; slot++) {
            credits[slot] -= canceled;
        }
        if (amount > canceled) {
            hashes[weakest] = hash;
            credits[weakest] = amount - canceled;
            amounts[weakest] = amount;
            requests[weakest] = 1;
            keys[weakest] = key.length > KEY_BYTES_MAX ? Arrays.copyOf(key, KEY_BYTES_MAX + 1) : key;
        }
    }

    /** The hashes of a partition's keys have bits in common. */
    private static long mix(long hash) {
        return (hash ^ (hash >>> 32)) * 0x9e3779b97f4a7c15L;
    }

    synchronized void onThrottled(int count) {
        throttled += count;
    }

    synchronized KeyTraffic report(KeyMeasure measure) {
        List<CountedKey> heaviest = IntStream.range(0, SLOTS)
                .filter(slot -> requests[slot] > 0)
                .mapToObj(slot -> new CountedKey(
                        Blob.of(Arrays.copyOf(keys[slot], Math.min(keys[slot].length, KEY_BYTES_MAX))),
                        keys[slot].length > KEY_BYTES_MAX,
                        hashes[slot],
                        amounts[slot],
                        requests[slot]))
                .sorted(Comparator.comparingLong(CountedKey::getAmount).reversed())
                .limit(REPORTED_MAX)
                .toList();
        double bits = 1 << SEEN_BITS;
        long distinct = Math.round(bits * Math.log(bits / Math.max(1, bits - seen.cardinality())));
        return new KeyTraffic(measure, totalAmount, totalRequests, distinct, heaviest, throttled);
    }
}

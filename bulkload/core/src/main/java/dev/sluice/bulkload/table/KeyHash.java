package dev.sluice.bulkload.table;

/** The 32-bit key hash that RocksDB uses for Bloom filters and data block hash indexes. */
final class KeyHash {
    private static final int FACTOR = 0xc6a4a793;

    private KeyHash() {}

    static int forFilter(byte[] key) {
        return of(key, 0xbc9f1d34);
    }

    static int forBucket(byte[] key) {
        return of(key, 397);
    }

    private static int of(byte[] key, int seed) {
        int hash = seed ^ (key.length * FACTOR);
        int whole = key.length - key.length % Integer.BYTES;
        for (int at = 0; at < whole; at += Integer.BYTES) {
            hash = (hash + ByteSource.intAt(key, at)) * FACTOR;
            hash ^= hash >>> 16;
        }
        if (whole == key.length) {
            return hash;
        }
        // The trailing bytes are sign-extended.
        for (int at = whole; at < key.length; at++) {
            hash += key[at] << (Byte.SIZE * (at - whole));
        }
        hash *= FACTOR;
        return hash ^ (hash >>> 24);
    }
}

package dev.sluice.benchmarks.measure;

/** The memory and disk space that {@code docs/capacity.md} tells operators to provide. */
public final class SizingAdvice {
    private static final int FIXED_MEBIBYTES = 512;
    private static final double CACHE_WITH_MARGIN = 1.1;
    private static final int SETS_PER_DISK = 4;
    private static final double USABLE_PART = 0.9;
    private static final long DOWNLOAD_RESERVE_BYTES = 256 << 20;

    private SizingAdvice() {}

    /** The usual need of a server that holds one copy of a nightly table. */
    public static long serverDiskBytes(long setBytes, long historyAndLogBytes) {
        return (long) (serverUseBytesMax(setBytes, historyAndLogBytes) / USABLE_PART) + DOWNLOAD_RESERVE_BYTES;
    }

    /** What such a server may use. The reserves dominate the disk of a small table, so a full disk alone would show no excess. */
    public static long serverUseBytesMax(long setBytes, long historyAndLogBytes) {
        return SETS_PER_DISK * setBytes + historyAndLogBytes;
    }

    public static long historyBytes(long writes, int bytesPerWrite) {
        return (long) (1.3 * writes * (bytesPerWrite + 40));
    }

    public static long storeBytes(long setBytes) {
        return setBytes * 5 / 2;
    }

    public static long temporaryBytes(long setBytes, long parquetRowGroupBytes) {
        return 2 * setBytes + parquetRowGroupBytes;
    }

    public static long replicaServerMebibytes(long heapMebibytes, long cacheMebibytes, int replicas) {
        return heapMebibytes + Math.round(cacheMebibytes * CACHE_WITH_MARGIN) + FIXED_MEBIBYTES + replicas;
    }
}

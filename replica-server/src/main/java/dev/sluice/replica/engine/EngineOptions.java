package dev.sluice.replica.engine;

/**
 * Limits that the engines of one node share.
 *
 * @param blockCacheBytes block cache size, which includes the write buffers
 * @param writeBufferBytesTotal write buffers of all engines; exceeding it triggers a flush
 * @param writeBufferBytes write buffer of one engine
 * @param backgroundThreads maximum number of concurrent flushes and compactions
 * @param backgroundBytesPerSecondMax write rate limit for flushes and compactions; 0 for none
 */
public record EngineOptions(
        long blockCacheBytes,
        long writeBufferBytesTotal,
        long writeBufferBytes,
        int backgroundThreads,
        long backgroundBytesPerSecondMax) {
    /** Defaults for a node with a few cores: 256 MiB of cache, 128 MiB of write buffers, 2 threads, no rate limit. */
    public static final EngineOptions DEFAULT = new EngineOptions(256L << 20, 128L << 20, 32L << 20, 2, 0);

    /**
     * Returns the thread count that allows one more compaction besides {@code manualCompactions} manual ones. RocksDB reserves a quarter of
     * the threads, at least one, for flushes.
     */
    public static int backgroundThreadsFor(int manualCompactions) {
        int threads = manualCompactions + 1;
        while (threads - Math.max(1, threads / 4) < manualCompactions + 1) {
            threads++;
        }
        return threads;
    }

    public EngineOptions {
        requireAtLeast("blockCacheBytes", blockCacheBytes, 1 << 20);
        requireAtLeast("writeBufferBytesTotal", writeBufferBytesTotal, 1 << 20);
        requireAtLeast("writeBufferBytes", writeBufferBytes, 64 << 10);
        requireAtLeast("backgroundThreads", backgroundThreads, 1);
        requireAtLeast("backgroundBytesPerSecondMax", backgroundBytesPerSecondMax, 0);
    }

    private static void requireAtLeast(String name, long value, long min) {
        if (value < min) {
            throw new IllegalArgumentException(name + " is " + value + ", expected at least " + min);
        }
    }
}

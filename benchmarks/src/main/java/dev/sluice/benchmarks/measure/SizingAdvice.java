package dev.sluice.benchmarks.measure;

/** The memory that {@code docs/capacity.md} tells operators to provide. */
public final class SizingAdvice {
    private static final int FIXED_MEBIBYTES = 512;
    private static final double CACHE_WITH_MARGIN = 1.1;

    private SizingAdvice() {}

    public static long replicaServerMebibytes(long heapMebibytes, long cacheMebibytes, int replicas) {
        return heapMebibytes + Math.round(cacheMebibytes * CACHE_WITH_MARGIN) + FIXED_MEBIBYTES + replicas;
    }
}

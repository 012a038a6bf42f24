package dev.sluice.bulkload.write;

/**
 * An in-place MSD radix sort of unsigned longs, starting at the highest eight bits in which they differ. The JDK's sort is much more code,
 * which runs slowly in a short build until it is JIT-compiled.
 */
final class RadixSort {
    private static final int BUCKETS = 1 << Byte.SIZE;
    private static final int INSERTION_SORT_MAX = 32;

    private RadixSort() {}

    static void sort(long[] numbers, int from, int to) {
        if (to - from <= INSERTION_SORT_MAX) {
            insertionSort(numbers, from, to);
            return;
        }
        long differing = differingBits(numbers, from, to);
        int shift = Math.max(0, Long.SIZE - Byte.SIZE - Long.numberOfLeadingZeros(differing));
        int[] ends = ends(numbers, from, to, shift);
        int[] free = new int[BUCKETS];
        free[0] = from;
        System.arraycopy(ends, 0, free, 1, BUCKETS - 1);
        int begin = from;
        for (int bucket = 0; begin < to; bucket++) {
            if (ends[bucket] > begin) {
                fill(numbers, shift, free, bucket, ends[bucket]);
                if (shift > 0) {
                    sort(numbers, begin, ends[bucket]);
                }
                begin = ends[bucket];
            }
        }
    }

    private static long differingBits(long[] numbers, int from, int to) {
        long differing = 0;
        for (int i = from; i < to; i++) {
            differing |= numbers[i] ^ numbers[from];
        }
        return differing;
    }

    /** Where each bucket ends once the numbers are sorted. */
    private static int[] ends(long[] numbers, int from, int to, int shift) {
        int[] ends = new int[BUCKETS];
        ends[0] = from;
        for (int i = from; i < to; i++) {
            ends[(int) (numbers[i] >>> shift) & (BUCKETS - 1)]++;
        }
        for (int bucket = 1; bucket < BUCKETS; bucket++) {
            ends[bucket] += ends[bucket - 1];
        }
        return ends;
    }

    /** Swaps each misplaced element to the next free slot of its own bucket, until this bucket holds only its own elements. */
    private static void fill(long[] numbers, int shift, int[] free, int bucket, int end) {
        for (int at = free[bucket]; at < end; at = free[bucket]) {
            long number = numbers[at];
            int place = free[(int) (number >>> shift) & (BUCKETS - 1)]++;
            numbers[at] = numbers[place];
            numbers[place] = number;
        }
    }

    private static void insertionSort(long[] numbers, int from, int to) {
        for (int i = from + 1; i < to; i++) {
            long moved = numbers[i];
            int at = i;
            for (; at > from && numbers[at - 1] + Long.MIN_VALUE > moved + Long.MIN_VALUE; at--) {
                numbers[at] = numbers[at - 1];
            }
            numbers[at] = moved;
        }
    }
}

package dev.sluice.bulkload.write;

import java.util.BitSet;

/**
 * A stable sort of rows by key. The bytes after the keys' common prefix are packed into a long and radix-sorted without touching the keys.
 * Rows that tie are sorted recursively by the following bytes.
 */
final class KeySort {
    private static final int INSERTION_SORT_MAX = 12;

    /** Beyond this recursion depth, as with keys that are paths in a tree, ties are resolved by a comparison-based merge sort. */
    private static final int DEPTH_MAX = 8;

    private final Keys keys;
    private final long[] rows;
    private final long[] scratch;
    /** False where a row's key is known to differ from the previous row's. */
    private final BitSet maybeSame;

    private final int count;

    /** Provides the keys of rows, which are identified by opaque longs. */
    interface Keys {
        /** Compares two keys as unsigned bytes. */
        int compare(long one, long other);

        /** Returns the length of the keys' common prefix, up to {@code most}. */
        int shared(long one, long other, int most);

        /** Returns eight key bytes at the offset as a big-endian long, zero-padded past the key's end. */
        long word(long row, int from);
    }

    /** @param rows the first {@code count} entries are sorted in place */
    KeySort(Keys keys, long[] rows, int count) {
        this.keys = keys;
        this.rows = rows;
        this.scratch = new long[count];
        this.maybeSame = new BitSet(count);
        this.count = count;
    }

    /** Sorts the rows, keeps only the last row of each key, and returns the number kept. */
    int sort() {
        maybeSame.set(1, Math.max(1, count));
        sort(0, count, 0);
        int kept = 0;
        for (int i = 0; i < count; i++) {
            boolean isReplaced = i + 1 < count && maybeSame.get(i + 1) && keys.compare(rows[i], rows[i + 1]) == 0;
            if (!isReplaced) {
                rows[kept++] = rows[i];
            }
        }
        return kept;
    }

    private void sort(int from, int to, int depth) {
        if (to - from <= INSERTION_SORT_MAX) {
            insertionSort(rows, from, to);
            return;
        }
        sortByNumbers(from, to);
        int begin = from;
        while (begin < to) {
            int end = Math.min(to, maybeSame.nextClearBit(begin + 1));
            if (end - begin == to - from || (depth == DEPTH_MAX && end - begin > 1)) {
                System.arraycopy(rows, begin, scratch, begin, end - begin);
                mergeSort(scratch, rows, begin, end);
            } else if (end - begin > 1) {
                sort(begin, end, depth + 1);
            }
            begin = end;
        }
    }

    /** Each sort value holds key bits in its high part and the row's position in its low part, which makes the sort stable. */
    private void sortByNumbers(int from, int to) {
        int shared = Integer.MAX_VALUE;
        for (int i = from + 1; i < to; i++) {
            shared = keys.shared(rows[from], rows[i], shared);
        }
        long places = Long.highestOneBit(to - from) * 2 - 1;
        for (int i = from; i < to; i++) {
            scratch[i] = (keys.word(rows[i], shared) & ~places) | (i - from);
        }
        RadixSort.sort(scratch, from, to);
        long before = 0;
        for (int i = from; i < to; i++) {
            long number = scratch[i] & ~places;
            if (i > from) {
                maybeSame.set(i, number == before);
            }
            before = number;
            scratch[i] = rows[from + (int) (scratch[i] & places)];
        }
        System.arraycopy(scratch, from, rows, from, to - from);
    }

    /** Sorts target[from, to), of which source holds a copy. */
    private void mergeSort(long[] source, long[] target, int from, int to) {
        if (to - from <= INSERTION_SORT_MAX) {
            insertionSort(target, from, to);
            return;
        }
        int middle = (from + to) >>> 1;
        mergeSort(target, source, from, middle);
        mergeSort(target, source, middle, to);
        int left = from;
        int right = middle;
        for (int i = from; i < to; i++) {
            boolean takeLeft = left < middle && (right >= to || keys.compare(source[left], source[right]) <= 0);
            target[i] = takeLeft ? source[left++] : source[right++];
        }
    }

    private void insertionSort(long[] target, int from, int to) {
        for (int i = from + 1; i < to; i++) {
            long moved = target[i];
            int j = i;
            while (j > from && keys.compare(target[j - 1], moved) > 0) {
                target[j] = target[j - 1];
                j--;
            }
            target[j] = moved;
        }
    }
}

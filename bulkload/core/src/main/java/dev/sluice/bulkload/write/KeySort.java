package dev.sluice.bulkload.write;

import java.util.BitSet;

/**
 * Sorts rows by their keys. Each row gets a number out of the first bytes in which keys differ; numbers are sorted without looking at
 * keys, and rows with the same number by the bytes behind. Stable: rows with the same key stay in their order.
 */
final class KeySort {
    private static final int INSERTION_SORT_MAX = 12;

    /** Keys that begin alike again and again, as those of a path in a tree, are merged by comparing them. */
    private static final int DEPTH_MAX = 8;

    private final Keys keys;
    private final long[] rows;
    private final long[] scratch;
    /** False where a row is known to have another key than the one before it. */
    private final BitSet maybeSame;

    private final int count;

    /** The keys of rows, which are numbers of any kind. */
    interface Keys {
        /** As unsigned bytes. */
        int compare(long one, long other);

        /** How many bytes both begin with, but at most so many. */
        int shared(long one, long other, int most);

        /** Eight bytes of a key from there on, the first in front; zeros behind its end. */
        long word(long row, int from);
    }

    /** @param rows of which the first so many are sorted, in place */
    KeySort(Keys keys, long[] rows, int count) {
        this.keys = keys;
        this.rows = rows;
        this.scratch = new long[count];
        this.maybeSame = new BitSet(count);
        this.count = count;
    }

    /** Sorts the rows, keeps the last one of each key, and returns how many these are. */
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

    /** A number has as many bits of the key as its place in the old order leaves, which also keeps that order. */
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

package dev.sluice.replica.log;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A sparse index from decrees to log positions. Decrees are contiguous.
 *
 * <p>The log is divided into runs: mutations whose records are adjacent in one segment. Only the start of each run is kept, so the index
 * grows with the bytes of the log and not with the number of its mutations. A reader steps through a run record by record.
 */
final class DecreeIndex {
    /** A run ends after this many bytes, which limits what a reader has to step over. */
    private static final int RUN_BYTES_MAX = 256 << 10;

    private final NavigableMap<Long, Run> runs = new TreeMap<>();
    private long lastDecree;
    /** Where a record must start to extend the last run; negative if none can. */
    private int runEnd = -1;

    /** Total size of all records ever added, including dropped ones. */
    private long addedBytes;

    /**
     * The start of a run.
     *
     * @param bytesBefore total size of all records added before it
     */
    record Run(long firstDecree, long sequence, int offset, long bytesBefore) {}

    DecreeIndex(long lastDecree) {
        this.lastDecree = lastDecree;
    }

    long firstDecree() {
        return runs.isEmpty() ? lastDecree + 1 : runs.firstKey();
    }

    long lastDecree() {
        return lastDecree;
    }

    boolean contains(long decree) {
        return decree >= firstDecree() && decree <= lastDecree;
    }

    /** Adds the decree after the last one. */
    void add(long sequence, int offset, int recordBytes) {
        lastDecree++;
        Run last = offset == runEnd ? runs.lastEntry().getValue() : null;
        if (last == null || last.sequence() != sequence || offset - last.offset() >= RUN_BYTES_MAX) {
            runs.put(lastDecree, new Run(lastDecree, sequence, offset, addedBytes));
        }
        runEnd = offset + recordBytes;
        addedBytes += recordBytes;
    }

    Run runOf(long decree) {
        if (!contains(decree)) {
            throw new IllegalArgumentException(
                    "decree " + decree + ", expected " + firstDecree() + " to " + lastDecree);
        }
        return runs.floorEntry(decree).getValue();
    }

    /** The start of the shortest tail of whole runs that has that many bytes; the first decree if the log is shorter. */
    long startOfTail(long bytes) {
        for (Map.Entry<Long, Run> run : runs.descendingMap().entrySet()) {
            if (addedBytes - run.getValue().bytesBefore() >= bytes) {
                return run.getKey();
            }
        }
        return firstDecree();
    }

    /** Drops the entries after the decree. A decree before the first entry empties the index. */
    void dropAfter(long decree) {
        if (decree < lastDecree) {
            runs.tailMap(decree, false).clear();
            lastDecree = decree;
            runEnd = -1;
        }
    }

    /** Drops the leading entries that are in segments before the given one. */
    void dropSegmentsBefore(long sequence) {
        while (!runs.isEmpty() && runs.firstEntry().getValue().sequence() < sequence) {
            runs.pollFirstEntry();
        }
        if (runs.isEmpty()) {
            runEnd = -1;
        }
    }

    void restartAfter(long decree) {
        runs.clear();
        lastDecree = decree;
        runEnd = -1;
    }

    /** The number of entries that the index holds in memory. */
    int entries() {
        return runs.size();
    }
}

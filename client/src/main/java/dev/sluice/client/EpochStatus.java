package dev.sluice.client;

import java.util.List;
import java.util.Map;

/**
 * How far the epochs of a table are.
 *
 * @param committed the newest that has ended in all partitions; 0 if none is known
 * @param wanted that is to end now; 0 if none is
 * @param behind the partitions in which it has not ended yet
 * @param intervalMs between two epochs; 0 if they end on demand only
 * @param kept epochs that are kept, and until when, in milliseconds since 1970; without those that every member of a partition has lost
 * @param unreadable kept epochs that cannot be read at present, and why
 * @param unstored kept epochs that can be read but are not on the disk of every member, and why
 */
public record EpochStatus(
        String table,
        long committed,
        long wanted,
        List<Integer> behind,
        long intervalMs,
        Map<Long, Long> kept,
        Map<Long, String> unreadable,
        Map<Long, String> unstored) {
    /** A status in which every kept epoch is stored. */
    public EpochStatus(
            String table, long committed, long wanted, List<Integer> behind, long intervalMs, Map<Long, Long> kept) {
        this(table, committed, wanted, behind, intervalMs, kept, Map.of(), Map.of());
    }

    public EpochStatus {
        unreadable = Map.copyOf(unreadable);
        unstored = Map.copyOf(unstored);
        behind = List.copyOf(behind);
        kept = Map.copyOf(kept);
    }
}

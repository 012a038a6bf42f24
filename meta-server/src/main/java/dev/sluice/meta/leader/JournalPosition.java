package dev.sluice.meta.leader;

/**
 * The position of an entry in the journal.
 *
 * @param term the entry's Raft term
 * @param bytes the total size of the entries replayed up to this one, since startup or since the last installed image
 */
public record JournalPosition(long term, long index, long bytes) {
    static final JournalPosition START = new JournalPosition(0, 0, 0);

    JournalPosition next(long nextTerm, long nextIndex, int entryBytes) {
        return new JournalPosition(nextTerm, nextIndex, bytes + entryBytes);
    }
}

package dev.sluice.benchmarks.control;

import dev.sluice.meta.journal.ForwardingJournal;
import dev.sluice.meta.journal.Journal;
import dev.sluice.meta.journal.ProposeOutcome;
import java.util.concurrent.CompletableFuture;

/** A journal decorator that counts proposed entries and their bytes. */
final class CountedJournal extends ForwardingJournal {
    private long entries;
    private long bytes;

    CountedJournal(Journal journal) {
        super(journal);
    }

    long entries() {
        return entries;
    }

    long bytes() {
        return bytes;
    }

    @Override
    public CompletableFuture<ProposeOutcome> propose(byte[] entry) {
        entries++;
        bytes += entry.length;
        return super.propose(entry);
    }
}

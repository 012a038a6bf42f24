package dev.sluice.meta.journal;

import dev.sluice.common.HostPort;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Base class for journal decorators. */
public abstract class ForwardingJournal implements Journal {
    private final Journal journal;

    protected ForwardingJournal(Journal journal) {
        this.journal = journal;
    }

    @Override
    public void start(JournalListener listener) {
        journal.start(listener);
    }

    @Override
    public CompletableFuture<ProposeOutcome> propose(byte[] entry) {
        return journal.propose(entry);
    }

    @Override
    public boolean isLeaderLeaseValid() {
        return journal.isLeaderLeaseValid();
    }

    @Override
    public Optional<HostPort> findLeader() {
        return journal.findLeader();
    }

    @Override
    public void release(long index) {
        journal.release(index);
    }

    @Override
    public void close() {
        journal.close();
    }
}

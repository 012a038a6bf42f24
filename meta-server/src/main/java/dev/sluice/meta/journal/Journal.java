package dev.sluice.meta.journal;

import dev.sluice.common.HostPort;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One member's interface to the replicated log of the meta group. Thread-safe. */
public interface Journal extends AutoCloseable {
    /** Maximum size of a proposed entry. */
    int ENTRY_BYTES_MAX = 3 << 20;

    /**
     * Joins the group. The listener receives the newest image, if any, and every committed entry after it. Returns when the member is
     * running, without waiting for a leader.
     */
    void start(JournalListener listener);

    /**
     * Proposes an entry. The future completes on any thread and never exceptionally: failures are reported as outcomes. Only a ready leader
     * can succeed.
     *
     * @param entry at most {@link #ENTRY_BYTES_MAX} bytes; a leader that proposes a larger entry may be deposed
     */
    CompletableFuture<ProposeOutcome> propose(byte[] entry);

    /**
     * True if this member leads and a quorum has acknowledged it within the lease duration. Another leader may exist by now, but for no
     * longer than that duration, so a partitioned leader returns false in time. Cheap. Call it after establishing the fact that depends on
     * the lease.
     */
    boolean isLeaderLeaseValid();

    /** The leader's client address, if known. May be stale. */
    Optional<HostPort> findLeader();

    /** Allows purging the entries up to {@code index}, which this member's images cover. */
    void release(long index);

    /** Stops this member and keeps its stored data. The listener receives no further calls. */
    @Override
    void close();
}

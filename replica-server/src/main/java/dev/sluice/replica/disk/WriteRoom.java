package dev.sluice.replica.disk;

import java.util.concurrent.atomic.AtomicLong;

/**
 * How much may still be written to a disk before it counts as nearly full. It is right also between two looks at the disk: what
 * replicas append to their logs is taken off at once, and what they have not flushed yet will be written once more. Safe for use
 * by several threads.
 */
public final class WriteRoom {
    /** Written since the last look, to logs and by flushes. */
    private final AtomicLong written = new AtomicLong();

    private final AtomicLong unflushed = new AtomicLong();
    private volatile long measured = Long.MAX_VALUE;

    /** So many bytes are on their way to a log and to memory. */
    public void onAppended(long bytes) {
        written.addAndGet(bytes);
        unflushed.addAndGet(bytes);
    }

    /** So many bytes were in a log already when the process began, and are in memory again. */
    public void onReplayed(long bytes) {
        unflushed.addAndGet(bytes);
    }

    /** So many of these bytes are flushed, or will never be. */
    public void onFlushed(long bytes) {
        written.addAndGet(bytes);
        unflushed.addAndGet(-bytes);
    }

    /** What has to be written of what is in memory only. */
    public long unflushedBytes() {
        return Math.max(0, unflushed.get());
    }

    /** True if no more is to be written. */
    public boolean isUsedUp() {
        return leftBytes() < 0;
    }

    /** What may still be written; negative if the disk is beyond its limit. */
    public long leftBytes() {
        return measured - written.get() - unflushedBytes();
    }

    /** Begins a look at the disk; its result goes to {@link #measured} with what this returns. */
    long begin() {
        return written.get();
    }

    /** @param bytes that were free at some time since, without those that are to stay free */
    void measured(long bytes, long appendedBefore) {
        measured = bytes;
        written.addAndGet(-appendedBefore);
    }
}

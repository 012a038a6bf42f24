package dev.sluice.replica.request;

/** Lets a read that starts over use the memory of its discarded reply. Not thread-safe. */
final class RepeatableReserver implements ReplyMemoryReserver {
    private final ReplyMemoryReserver memory;
    private long reservedBytes;
    private long usedBytes;

    RepeatableReserver(ReplyMemoryReserver memory) {
        this.memory = memory;
    }

    void startOver() {
        usedBytes = 0;
    }

    @Override
    public void reserve(long bytes) {
        long more = Math.max(0, usedBytes + bytes - reservedBytes);
        memory.reserve(more);
        reservedBytes += more;
        usedBytes += bytes;
    }
}

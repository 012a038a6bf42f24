package dev.sluice.replica.engine;

import java.util.concurrent.TimeUnit;

/** A reference count for a native resource, which is freed after its last user. A use after free would crash the process. */
final class NativeRefCount {
    private final Runnable free;
    private int users;
    private boolean closed;
    private boolean freed;

    /** Creates an open count; {@code free} runs once, when it is closed and unused. */
    NativeRefCount(Runnable free) {
        this.free = free;
    }

    /** Acquires a reference. Returns false if already closed. */
    synchronized boolean pin() {
        if (closed) {
            return false;
        }
        users++;
        return true;
    }

    void unpin() {
        boolean last;
        synchronized (this) {
            users--;
            last = closed && users == 0;
        }
        if (last) {
            free();
        }
    }

    /** Rejects new references, and frees the resource now or after the last unpin. Idempotent. */
    void close() {
        boolean now;
        synchronized (this) {
            now = !closed && users == 0;
            closed = true;
        }
        if (now) {
            free();
        }
    }

    /** Waits until the resource is freed. Returns false on timeout. */
    synchronized boolean awaitFreed(long timeoutMs) throws InterruptedException {
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        long leftMs = timeoutMs;
        while (!freed && leftMs > 0) {
            wait(leftMs);
            leftMs = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
        }
        return freed;
    }

    private void free() {
        free.run();
        synchronized (this) {
            freed = true;
            notifyAll();
        }
    }
}

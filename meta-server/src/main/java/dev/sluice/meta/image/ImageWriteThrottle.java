package dev.sluice.meta.image;

import java.util.concurrent.locks.LockSupport;

/**
 * Throttles image writing by sleeping for a multiple of the duration of each step, so that a member's other work is delayed by at most one
 * step. Not thread-safe.
 */
public final class ImageWriteThrottle implements Runnable {
    private static final int TIMES = 3;
    /** Caps the measured step, since a longer one means a stalled disk or a paused machine rather than work. */
    private static final long PIECE_NANOS_MAX = 20_000_000;

    private long begunNanos = System.nanoTime();

    @Override
    public void run() {
        long worked = Math.min(System.nanoTime() - begunNanos, PIECE_NANOS_MAX);
        LockSupport.parkNanos(TIMES * worked);
        begunNanos = System.nanoTime();
    }
}

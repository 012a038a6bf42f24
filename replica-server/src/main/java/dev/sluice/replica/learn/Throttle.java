package dev.sluice.replica.learn;

/** Limits the rate of checkpoint transfers. */
@FunctionalInterface
public interface Throttle {
    /** Never waits. */
    Throttle NONE = bytes -> {};

    /** Blocks until this many bytes may be transferred. */
    void acquire(int bytes) throws InterruptedException;
}

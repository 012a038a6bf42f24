package dev.sluice.replica.storage;

/** Limits the rate of copies of replica files. */
@FunctionalInterface
public interface Throttle {
    /** Never waits. */
    Throttle NONE = bytes -> {};

    /** Blocks until this many bytes may be transferred. */
    void acquire(int bytes) throws InterruptedException;
}

package dev.sluice.bulkload.work;

/** Grants load threads permits ("turns") for CPU-intensive work. */
public interface Turns {
    /** Grants every request immediately. */
    Turns ANY_TIME = stop -> () -> {};

    /** Waits for a turn. Ends with {@link StoppedException} soon after the signal. */
    Turn take(StopSignal stop) throws StoppedException;

    /** A permit. Close it exactly once, before the thread blocks on a store or an fsync. */
    interface Turn extends AutoCloseable {
        @Override
        void close();
    }
}

package dev.sluice.bulkload.work;

/** Says when a thread of a load may compute. */
public interface Turns {
    /** Nobody waits. */
    Turns ANY_TIME = stop -> () -> {};

    /** Waits for a turn. Ends with {@link StoppedException} soon after the signal. */
    Turn take(StopSignal stop) throws StoppedException;

    /** To be closed once, before its thread waits for a store or an fsync. */
    interface Turn extends AutoCloseable {
        @Override
        void close();
    }
}

package dev.sluice.replica.engine;

/**
 * The storage engine of one partition: its rows and the decree of the last applied mutation. It hands out its roles,
 * and code that needs only one role takes that role. A role is the same object for the engine's whole life. It may be kept beyond
 * {@link #close}: a call that needs the closed database throws {@link EngineException}.
 *
 * <p>A single owner applies mutations in decree order; reads may come from any thread. Disk errors and corruption throw {@link
 * EngineException}. After {@link EngineException.Kind#DISK} the rows remain readable, and the engine accepts writes again once a flush
 * succeeds or it is reopened.
 */
public interface Engine extends AutoCloseable {
    EngineReader reader();

    EngineStatus status();

    EngineWriter writer();

    EngineStaging staging();

    EngineMaintenance maintenance();

    EngineCompaction compaction();

    /** Closes once the last snapshot is closed. Does not flush. */
    @Override
    void close();

    /** After {@link #close}: waits until the engine is unused and no longer touches its files. Returns false on timeout. */
    boolean awaitClosed(long timeoutMs) throws InterruptedException;
}

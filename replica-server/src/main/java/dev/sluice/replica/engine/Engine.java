package dev.sluice.replica.engine;

import java.util.Optional;

/**
 * The storage engine of one partition: its rows and the decree of the last applied mutation. Only code that opens, replaces or closes
 * an engine needs this type; other code takes the role that it uses.
 *
 * <p>A single owner applies mutations in decree order; reads may come from any thread. Disk errors and corruption throw {@link
 * EngineException}. After {@link EngineException.Kind#DISK} the rows remain readable, and the engine accepts writes again once a flush
 * succeeds or it is reopened.
 */
public interface Engine extends EngineWriter, EngineStaging, EngineMaintenance, AutoCloseable {
    /**
     * Drops a generation. Its snapshots stay readable, and its space is freed when the last one closes. Returns false if the generation is
     * current or not kept.
     */
    boolean dropGeneration(long id);

    /** The corruption that a background flush or compaction has run into, if any. Does not wait for the disk. */
    Optional<EngineException> findBackgroundDamage();

    /** Closes once the last snapshot is closed. Does not flush. */
    @Override
    void close();

    /** After {@link #close}: waits until the engine is unused and no longer touches its files. Returns false on timeout. */
    boolean awaitClosed(long timeoutMs) throws InterruptedException;
}

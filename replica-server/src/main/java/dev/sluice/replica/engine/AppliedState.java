package dev.sluice.replica.engine;

import dev.sluice.replica.engine.RocksDatabase.Fact;
import dev.sluice.replica.history.GuardedWrites;
import dev.sluice.replica.mutation.Change.Publish;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.RocksDBException;

/** The in-memory copy of the facts that mutations store. {@link RocksWriter} updates it after each write, and any thread may read it. */
final class AppliedState {
    private final AtomicLong knownDurable;
    private volatile long decree;
    private volatile long publishedLoadId;
    private volatile long epoch;
    private volatile long writesSinceSwitch;
    private volatile long lastWriteMs;
    private volatile GuardedWrites guardedWrites;

    AppliedState(RocksDatabase database) throws RocksDBException {
        knownDurable = new AtomicLong(database.readPersisted(Fact.DECREE));
        decree = database.read(Fact.DECREE);
        publishedLoadId = database.read(Fact.PUBLISHED_LOAD);
        epoch = database.read(Fact.EPOCH);
        writesSinceSwitch = database.read(Fact.WRITES_SINCE_SWITCH);
        lastWriteMs = database.read(Fact.LAST_WRITE);
        guardedWrites = new GuardedWrites(
                database.read(Fact.LAST_GUARDED_WRITE), database.read(Fact.GUARDED_WRITES_SUPERSEDED_BY));
    }

    long decree() {
        return decree;
    }

    long publishedLoadId() {
        return publishedLoadId;
    }

    long epoch() {
        return epoch;
    }

    long writesSinceSwitch() {
        return writesSinceSwitch;
    }

    long lastWriteMs() {
        return lastWriteMs;
    }

    GuardedWrites guardedWrites() {
        return guardedWrites;
    }

    void setGuardedWrites(GuardedWrites writes) {
        guardedWrites = writes;
    }

    long knownDurableDecree() {
        return knownDurable.get();
    }

    long readDurableDecree(RocksDatabase database) throws RocksDBException {
        return knownDurable.accumulateAndGet(database.readPersisted(Fact.DECREE), Math::max);
    }

    /** True if the last publish survives a crash. */
    boolean isPublishDurable(RocksDatabase database) throws RocksDBException {
        return database.readPersisted(Fact.PUBLISHED_LOAD) == publishedLoadId;
    }

    void setWritesSinceSwitch(long writes) {
        writesSinceSwitch = writes;
    }

    void setLastWriteMs(long timeMs) {
        lastWriteMs = timeMs;
    }

    void onApplied(long newDecree) {
        decree = newDecree;
    }

    void onMarked(long newDecree, long newEpoch) {
        epoch = newEpoch;
        decree = newDecree;
    }

    /** A replayed publish only advances the decree. */
    void onPublished(long newDecree, Publish publish) {
        decree = newDecree;
        if (publish.loadId() > publishedLoadId) {
            epoch = Math.max(epoch, publish.epoch());
            publishedLoadId = publish.loadId();
        }
    }
}

package dev.sluice.replica.engine.db;

import dev.sluice.common.data.RowsVersion;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineStatus;
import dev.sluice.replica.engine.db.Generation.Family;
import dev.sluice.replica.engine.db.NativeRefCount.Pin;
import dev.sluice.replica.engine.db.RocksDatabase.Fact;
import dev.sluice.replica.engine.filter.SavedFilter;
import dev.sluice.replica.history.ServingOrder;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Tracks the generations of one partition: which are kept, and which is current. Owns the database, and holds no native handle
 * without a pin, so it may be used after it is closed.
 */
public final class Generations {
    private final Path directory;
    private final NativeRefCount<RocksDatabase> databasePins;
    /** All published generations that are not dropped, including the current one. */
    private final ConcurrentNavigableMap<Long, Generation> published = new ConcurrentSkipListMap<>();

    /** The published and hidden generations, whose pins must be closed with the engine. */
    private final Set<Generation> open = ConcurrentHashMap.newKeySet();

    private volatile boolean stopped;
    /** Always in {@link #published}. Changes only after the batch that names its successor is written. */
    private volatile Generation current;

    private volatile ServingOrder order;

    /** See {@link Fact#FILTERED_GENERATIONS}. */
    private long filteredGenerations;

    /** Loads the generations that exist in the database. */
    public Generations(Path directory, RocksDatabase database, long publishedLoadId) throws RocksDBException {
        this.directory = directory;
        databasePins = new NativeRefCount<>(database, RocksDatabase::close, directory + ": the engine is closed");
        long currentId = database.read(Fact.GENERATION);
        Optional<ServingOrder> recorded = database.readServingOrder();
        order = recorded.orElse(ServingOrder.EMPTY);
        for (var found : database.generations().entrySet()) {
            long id = found.getKey();
            boolean wasPublished = recorded.isPresent()
                    ? id == currentId || order.replacedBy().containsKey(id)
                    : id <= publishedLoadId;
            if (!wasPublished) {
                // Prepared for a publish that was not applied. It is rebuilt if that publish arrives.
                database.dropGeneration(found.getKey());
                found.getValue().close();
            } else {
                published.put(found.getKey(), opened(found.getKey(), found.getValue(), true));
            }
        }
        current = Objects.requireNonNull(published.get(currentId), "checked when opened");
        current.version = new RowsVersion(currentId, publishedLoadId);
        SavedFilter.deleteAllExcept(directory, published.keySet());
        filteredGenerations = database.read(Fact.FILTERED_GENERATIONS);
        updateFilters();
    }

    private Generation opened(long id, ColumnFamilyHandle family, boolean compacts) {
        Generation made = new Generation(directory, id, databasePins.pin(), family, compacts);
        open.add(made);
        return made;
    }

    /** The generation that serves reads and writes. */
    public Generation current() {
        return current;
    }

    /** The ids of the kept generations, including the current one. */
    public Set<Long> ids() {
        return published.keySet();
    }

    public ServingOrder order() {
        return order;
    }

    /** Called for every publish, once its batch is written and before {@link #switchTo}. */
    public void setOrder(ServingOrder next) {
        order = next;
    }

    /** Null if the generation is current or not kept. */
    public @Nullable Pin<Family> tryPinReplaced(long id) {
        Generation kept = published.get(id);
        return kept == null || kept == current ? null : kept.tryPin();
    }

    /** See {@link EngineStatus#isEmptyGeneration}. */
    public boolean isEmpty(long id) throws RocksDBException {
        try (Pin<Family> pin = tryPinReplaced(id)) {
            return pin != null
                    && !pin.get().hasUnflushedRows()
                    && pin.get().files().isEmpty();
        }
    }

    /** Returns the generation, or throws if it is not kept. */
    public Generation require(long id) {
        Generation kept = published.get(id);
        if (kept == null) {
            throw new EngineException(directory + ": generation " + id + " is not retained on this replica (available: "
                    + published.keySet() + "), so the app cannot be rolled back to it");
        }
        return kept;
    }

    /** Creates an empty generation, which is hidden until {@link #switchTo}. */
    public synchronized Generation create(long id) throws RocksDBException {
        try (Pin<RocksDatabase> database = databasePins.pin()) {
            return opened(id, database.get().createGeneration(id), false);
        }
    }

    public void switchTo(Generation next, long loadId, long replacedFirstExpiry) {
        next.version = new RowsVersion(next.id(), loadId);
        current.replacedFirstExpiry = replacedFirstExpiry;
        published.put(next.id(), next);
        current = next;
        updateFilters();
    }

    /** Called for every publish. Generations that an earlier release has loaded get no filter. */
    public void startFiltering(RocksDatabase database, WriteBatch batch, long previousLoadId) throws RocksDBException {
        if (database.read(Fact.FILTERED_GENERATIONS) == 0) {
            filterFrom(database, batch, previousLoadId == 0 ? 0 : previousLoadId + 1);
        }
    }

    /** Ends the filtering of the generation that has this file, and of all older ones. The caller holds the publish lock. */
    public void stopFiltering(RocksDatabase database, WriteBatch batch, Path file) throws RocksDBException {
        long newestSuspect = published.lastKey(); // if a compaction has deleted the file meanwhile
        for (Generation each : published.values()) {
            try (Pin<Family> pin = each.pin()) {
                if (pin.get().files().stream().anyMatch(live -> live.fileName().endsWith("/" + file.getFileName()))) {
                    newestSuspect = each.id();
                }
            }
        }
        filterFrom(database, batch, Math.max(filteredGenerations - 1, newestSuspect + 1));
    }

    private void filterFrom(RocksDatabase database, WriteBatch batch, long firstId) throws RocksDBException {
        filteredGenerations = firstId + 1;
        updateFilters();
        database.put(batch, Fact.FILTERED_GENERATIONS, filteredGenerations);
    }

    /** Only the current generation spends memory on a filter. */
    private void updateFilters() {
        for (Generation each : published.values()) {
            each.filter()
                    .setEnabled(each == current && filteredGenerations > 0 && each.id() >= filteredGenerations - 1);
        }
    }

    public boolean hasCancelledFilterBuilds() {
        return published.values().stream().anyMatch(each -> each.filter().hasCancelledBuilds());
    }

    /** Deletes files, and so blocks. */
    public void closeCancelledFilterBuilds() {
        published.values().forEach(each -> each.filter().closeCancelledBuilds());
    }

    /** See {@link Family#enableCompactions}. */
    public void enableCompactions() throws RocksDBException {
        try (Pin<Family> pin = current.tryPin()) {
            if (pin != null) {
                pin.get().enableCompactions();
            }
        }
    }

    /** Updates the {@link UnpartitionedMetadata} of the current generation. */
    public void measureMetadata() {
        try (Pin<Family> pin = current.tryPin()) {
            if (pin != null) {
                pin.get().database().unpartitioned().measure(pin.get());
            }
        }
    }

    /** Drops the generation. Its space is freed once it is no longer pinned. */
    public void drop(Generation generation) throws RocksDBException {
        generation.drop();
        open.remove(generation);
        published.remove(generation.id(), generation);
    }

    /** Pins the current generation, and with it the database. */
    public Pin<Family> pinCurrent() {
        while (true) {
            Generation now = current;
            Pin<Family> pin = stopped ? null : now.tryPin();
            if (pin != null) {
                return pin;
            }
            // Either another generation has become current meanwhile, or the engine is closed.
            if (now == current) {
                throw new EngineException(directory + ": the engine is closed");
            }
        }
    }

    /** Rejects further attempts to pin the current generation. */
    public void stop() {
        stopped = true;
    }

    /** Closes the database once no generation is pinned. Excludes {@link #create}, whose generation would keep it open. */
    public synchronized void close() {
        open.forEach(Generation::close);
        databasePins.close();
    }

    /** Returns false if a generation is still pinned after the timeout. */
    public boolean awaitClosed(long timeoutMs) throws InterruptedException {
        return databasePins.awaitFreed(timeoutMs);
    }
}

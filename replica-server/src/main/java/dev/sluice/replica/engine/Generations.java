package dev.sluice.replica.engine;

import dev.sluice.replica.engine.RocksDatabase.Fact;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;

/**
 * The generations of one partition's rows: which are kept, which of them is read and written, and who works on which. Each that is
 * open keeps the database open.
 */
final class Generations {
    private final Path directory;
    private final RocksDatabase database;
    private final Pins databasePins;
    /** All that are published and not dropped, the current one among them. */
    private final ConcurrentNavigableMap<Long, Generation> published = new ConcurrentSkipListMap<>();

    /** Whose pins keep the database open: those above, hidden ones, and some that were dropped. */
    private final Set<Generation> open = ConcurrentHashMap.newKeySet();

    private volatile boolean stopped;
    private volatile Generation current;
    private volatile ServingOrder order;

    /** Those that the database has. */
    Generations(Path directory, RocksDatabase database, long publishedLoadId) throws RocksDBException {
        this.directory = directory;
        this.database = database;
        databasePins = new Pins(database::close);
        long currentId = database.read(Fact.GENERATION);
        Optional<ServingOrder> recorded = database.readServingOrder();
        order = recorded.orElse(ServingOrder.EMPTY);
        for (var found : database.generations().entrySet()) {
            long id = found.getKey();
            boolean wasPublished = recorded.isPresent()
                    ? id == currentId || order.replacedBy().containsKey(id)
                    : id <= publishedLoadId;
            if (!wasPublished) {
                // Filled for a publish that did not come: it is filled again if it does.
                database.dropGeneration(found.getKey());
                found.getValue().close();
            } else {
                published.put(found.getKey(), opened(found.getKey(), found.getValue()));
            }
        }
        current = Objects.requireNonNull(published.get(currentId), "checked when opened");
    }

    private Generation opened(long id, ColumnFamilyHandle family) {
        if (!databasePins.pin()) {
            throw new IllegalStateException(directory + ": a generation is made of a database that is closed");
        }
        Generation made = new Generation(id, family, databasePins::unpin);
        open.add(made);
        return made;
    }

    /** What is read and written. */
    Generation current() {
        return current;
    }

    /** Of those that are kept, the current one among them. */
    Set<Long> ids() {
        return published.keySet();
    }

    ServingOrder order() {
        return order;
    }

    /** Called for every publish, once its batch is written and before {@link #switchTo}. */
    void setOrder(ServingOrder next) {
        order = next;
    }

    /** See {@link Engine#isEmptyGeneration}. */
    boolean isEmpty(long id) throws RocksDBException {
        Generation kept = published.get(id);
        if (kept == null || kept == current || !kept.pins().pin()) {
            return false;
        }
        try {
            return !database.hasUnflushedRows(kept.family())
                    && database.filesOf(kept.family()).isEmpty();
        } finally {
            kept.pins().unpin();
        }
    }

    /** Throws if it is not kept. */
    Generation require(long id) {
        Generation kept = published.get(id);
        if (kept == null) {
            throw new EngineException(directory + ": generation " + id + " is not kept here, there are "
                    + published.keySet() + ": the app cannot be rolled back to it");
        }
        return kept;
    }

    /** A new one without rows, which nobody reads before {@link #switchTo}. */
    Generation create(long id) throws RocksDBException {
        return opened(id, database.createGeneration(id));
    }

    /** That one is read and written from here on. */
    void switchTo(Generation next) {
        published.put(next.id(), next);
        current = next;
    }

    /** Its rows go once nobody works on it any more. */
    void drop(Generation generation) throws RocksDBException {
        database.dropGeneration(generation.id());
        open.remove(generation);
        generation.pins().close();
        published.remove(generation.id(), generation);
    }

    /** The current generation, pinned by the caller from here on. */
    Generation pinCurrent() {
        while (true) {
            Generation now = current;
            if (!stopped && now.pins().pin()) {
                return now;
            }
            // Either another one has become current meanwhile, or the engine is closed.
            if (now == current) {
                throw new EngineException(directory + ": the engine is closed");
            }
        }
    }

    /** Nobody gets one any more. */
    void stop() {
        stopped = true;
    }

    /** The database goes once nobody works on any of them. */
    void close() {
        open.forEach(each -> each.pins().close());
        databasePins.close();
    }

    /** False if somebody still works on one after that time. */
    boolean awaitClosed(long timeoutMs) throws InterruptedException {
        return databasePins.awaitFreed(timeoutMs);
    }
}

package dev.sluice.replica.engine.db;

import dev.sluice.bulkload.table.TableMetadata;
import dev.sluice.common.data.RowsVersion;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EntityFilter;
import dev.sluice.replica.engine.ReadableRows;
import dev.sluice.replica.engine.db.NativeRefCount.Pin;
import dev.sluice.replica.engine.filter.FamilyAccess;
import dev.sluice.replica.engine.filter.GenerationFilter;
import dev.sluice.replica.engine.filter.SavedFilter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Holder;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * One generation of rows, stored in its own column family. The family is reachable only through a pin, so the space of a dropped
 * generation is freed only after its last reader. The generation pins the database until it is closed and unused.
 */
public final class Generation {
    private static final String PREFIX = "gen-";

    private final long id;
    private final NativeRefCount<Family> family;
    private final StallLimits stallLimits = new StallLimits();
    private final GenerationFilter filter;
    private final SavedFilter savedFilter;
    private final CacheMisses misses = new CacheMisses();
    /** Size of the expired rows removed since the last compaction or restart. */
    private final AtomicLong expiredBytes = new AtomicLong();

    /** The {@link ExpiryBound} when this generation was replaced, which spares a rollback a scan of all rows. Lost in a restart. */
    volatile long replacedFirstExpiry = TableMetadata.UNKNOWN_EXPIRY;

    volatile RowsVersion version = RowsVersion.FIRST;

    private volatile boolean compacts;
    private volatile boolean dropped;

    /** The native side of a generation. */
    public record Family(Generation generation, RocksDatabase database, ColumnFamilyHandle handle)
            implements FamilyAccess {
        public byte @Nullable [] get(ReadOptions options, EntityFilter filter, byte[] key) throws RocksDBException {
            byte[] stored = null;
            if (filter.mayContain(key)) {
                stored = getStored(options, key);
                if (stored == null) {
                    filter.onMiss();
                }
            }
            return database.hideTombstone(stored);
        }

        /** Also returns a tombstone that a restore ingested. */
        public byte @Nullable [] getStored(ReadOptions options, byte[] key) throws RocksDBException {
            if (!database.unpartitioned().bypassesFilters()) {
                return database.db().get(handle, options, key);
            }
            // Iterators use no filters.
            try (Slice end = new Slice(Arrays.copyOf(key, key.length + 1));
                    ReadOptions bounded = new ReadOptions(options).setIterateUpperBound(end);
                    RocksIterator row = database.db().newIterator(handle, bounded)) {
                row.seek(key);
                row.status();
                return row.isValid() ? row.value() : null;
            }
        }

        /** See {@link ReadableRows#getFromMemory}; the options restrict the read to the cache. */
        public byte @Nullable [] getFromMemory(ReadOptions options, EntityFilter filter, byte[] key) {
            if (!filter.mayContain(key)) {
                return null;
            }
            if (!generation.misses.isWorthTrying()) {
                return ReadableRows.NOT_IN_MEMORY;
            }
            byte[] stored = getCached(options, key);
            // RocksDB gives an empty value if a file is not open yet, as after an ingest, or if its index is uncached.
            if (stored != null && stored.length == 0) {
                generation.misses.onMiss();
                return ReadableRows.NOT_IN_MEMORY;
            }
            generation.misses.onHit();
            return database.hideTombstone(stored);
        }

        /** Returns an empty array if the disk is needed. */
        private byte @Nullable [] getCached(ReadOptions options, byte[] key) {
            // Unlike get, this call reports an uncached block without an exception, which costs more than the lookup.
            Holder<byte[]> value = new Holder<>();
            if (database.db().keyMayExist(handle, options, key, value)) {
                return Objects.requireNonNullElse(value.getValue(), ReadableRows.NOT_IN_MEMORY);
            }
            try {
                // keyMayExist also returns false after an error, so only get can prove that the row is missing.
                return database.db().get(handle, options, key);
            } catch (RocksDBException e) {
                // A block is uncached or corrupt. The fallback read from disk finds out which.
                return ReadableRows.NOT_IN_MEMORY;
            }
        }

        @Override
        public RocksDB db() {
            return database.db();
        }

        @Override
        public Options uncachedFileOptions() {
            return database.uncachedFileOptions();
        }

        @Override
        public List<LiveFileMetaData> files() throws RocksDBException {
            return database.filesOf(handle);
        }

        @Override
        public long version() throws RocksDBException {
            return database.db().getLongProperty(handle, "rocksdb.current-super-version-number");
        }

        @Override
        public void flush() throws RocksDBException {
            database.flush();
        }

        @Override
        public boolean hasUnflushedRows() throws RocksDBException {
            return database.hasUnflushedRows(handle);
        }

        /**
         * Called once the generation is current. Before, a compaction would need unreserved space, because the staged files keep its
         * input, and a corrupt staged file would stop the writes to all generations.
         */
        void enableCompactions() throws RocksDBException {
            if (!generation.compacts) {
                database.db()
                        .setOptions(
                                handle,
                                MutableColumnFamilyOptions.builder()
                                        .setDisableAutoCompactions(false)
                                        .build());
                generation.compacts = true;
            }
        }

        public void holdStallLimits() throws RocksDBException {
            generation.stallLimits.hold(database.db(), handle);
        }

        public void releaseStallLimits() {
            generation.stallLimits.release();
        }
    }

    /** Wraps a column family of the database, and takes over the pin. */
    Generation(Path directory, long id, Pin<RocksDatabase> database, ColumnFamilyHandle handle, boolean compacts) {
        this.compacts = compacts;
        this.id = id;
        savedFilter = new SavedFilter(directory, id);
        filter = new GenerationFilter(
                directory + ": generation " + id, database.get().filterMemory(), savedFilter);
        family = new NativeRefCount<>(
                new Family(this, database.get(), handle),
                _ -> {
                    // The database uses and closes the handles of all families that are not dropped.
                    if (dropped) {
                        handle.close();
                    }
                    database.close();
                },
                directory + ": generation " + id + " is dropped, or the engine is closed");
    }

    /** As of the last time that this generation became current. */
    public RowsVersion version() {
        return version;
    }

    /** Id of the load that created this generation; 0 for the initial one. */
    public long id() {
        return id;
    }

    public GenerationFilter filter() {
        return filter;
    }

    /** See {@link GenerationFilter#isDue}. Nothing is due once the generation is dropped or closed. */
    public boolean isFilterDue() throws RocksDBException {
        try (Pin<Family> pin = tryPin()) {
            return pin != null && filter.isDue(pin.get());
        }
    }

    public SavedFilter savedFilter() {
        return savedFilter;
    }

    /** Throws if the generation is dropped or closed. */
    public Pin<Family> pin() {
        return family.pin();
    }

    /** Null if the generation is dropped or closed. */
    @Nullable
    Pin<Family> tryPin() {
        return family.tryPin();
    }

    /** Drops the family. Existing pins can still read it. */
    void drop() throws RocksDBException {
        try (Pin<Family> pin = pin()) {
            pin.get().database().dropGeneration(id);
            dropped = true;
            savedFilter.delete();
            close();
        }
    }

    /** Rejects new pins. */
    void close() {
        filter.setEnabled(false);
        filter.closeCancelledBuilds();
        family.close();
    }

    public long expiredBytes() {
        return expiredBytes.get();
    }

    /** Adjusts the count; {@code bytes} is negative once a compaction has reclaimed them. */
    public void addExpiredBytes(long bytes) {
        expiredBytes.addAndGet(bytes);
    }

    public void liftStallLimitsFor(List<Path> files) throws RocksDBException, IOException {
        try (Pin<Family> pin = pin()) {
            stallLimits.liftFor(pin.get().database().db(), pin.get().handle(), files);
        }
    }

    public void liftStallLimitsIfCrowded() throws RocksDBException {
        try (Pin<Family> pin = pin()) {
            stallLimits.liftIfCrowded(pin.get().database().db(), pin.get().handle());
        }
    }

    public void settleStallLimits() throws RocksDBException {
        try (Pin<Family> pin = pin()) {
            stallLimits.settle(pin.get().database().db(), pin.get().handle());
        }
    }

    public static String familyName(long id) {
        return PREFIX + id;
    }

    public static boolean isFamilyName(String name) {
        return name.startsWith(PREFIX);
    }

    /** Parses the generation id from the name of a family that satisfies {@link #isFamilyName}. */
    public static long id(ColumnFamilyHandle family) throws RocksDBException {
        String name = new String(family.getName(), StandardCharsets.UTF_8);
        try {
            return Long.parseLong(name.substring(PREFIX.length()));
        } catch (NumberFormatException e) {
            throw new EngineException("column family " + name + ": expected " + PREFIX + " followed by a number");
        }
    }
}

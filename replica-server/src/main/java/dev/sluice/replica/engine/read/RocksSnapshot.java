package dev.sluice.replica.engine.read;

import dev.sluice.bulkload.checkpoint.IngestedLayers;
import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.common.data.RowsVersion;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.EntityFilter;
import dev.sluice.replica.engine.db.Generation.Family;
import dev.sluice.replica.engine.db.NativeRefCount;
import dev.sluice.replica.engine.db.NativeRefCount.Pin;
import dev.sluice.replica.engine.filter.DeadRanges;
import dev.sluice.replica.engine.filter.GenerationFilter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/** A RocksDB snapshot of one generation. It pins the generation and the engine, and is itself pinned by its cursors. */
final class RocksSnapshot implements EngineSnapshot {
    private static final long READ_AHEAD_BYTES = 1024 * 1024;

    /** RocksDB works on 32 keys at a time; more per call only save calls. */
    private static final int LOOKUP_KEYS = 128;

    /** Fewer keys do not repay the setup of a batched lookup. */
    private static final int LOOKUP_KEYS_MIN = 5;

    /** A batched lookup gives up on its remaining keys once its values are this large. */
    private static final long LOOKUP_BYTES = 1024 * 1024;

    private final Path directory;
    private final NativeRefCount<View> view;
    private final GenerationFilter generationFilter;
    private final long arrivals;
    private final long sequence;
    private final RowsVersion version;

    /** The native side of the snapshot. */
    private static final class View {
        private final Pin<Family> generation;
        private final Family family;
        private final Snapshot snapshot;
        private final ReadOptions options;
        // Most snapshots serve one short read, and need none of these.
        private @Nullable ReadOptions fromMemory;
        private @Nullable ReadOptions uncached;
        private @Nullable ReadOptions all;

        View(Pin<Family> generation) {
            this.generation = generation;
            family = generation.get();
            snapshot = family.database().db().getSnapshot();
            options = new ReadOptions().setSnapshot(snapshot).setValueSizeSoftLimit(LOOKUP_BYTES);
        }

        synchronized ReadOptions fromMemory() {
            if (fromMemory == null) {
                fromMemory = new ReadOptions().setSnapshot(snapshot).setReadTier(ReadTier.BLOCK_CACHE_TIER);
            }
            return fromMemory;
        }

        synchronized ReadOptions uncached() {
            if (uncached == null) {
                uncached = new ReadOptions().setSnapshot(snapshot).setFillCache(false);
            }
            return uncached;
        }

        synchronized ReadOptions all() {
            if (all == null) {
                all = new ReadOptions()
                        .setSnapshot(snapshot)
                        .setFillCache(false)
                        .setReadaheadSize(READ_AHEAD_BYTES);
            }
            return all;
        }

        synchronized void free() {
            options.close();
            if (fromMemory != null) {
                fromMemory.close();
            }
            if (uncached != null) {
                uncached.close();
            }
            if (all != null) {
                all.close();
            }
            family.database().db().releaseSnapshot(snapshot);
            snapshot.close();
            generation.close();
        }
    }

    /** Takes over the pin. */
    RocksSnapshot(Path directory, Pin<Family> generation) {
        this.directory = directory;
        generationFilter = generation.get().generation().filter();
        version = generation.get().generation().version();
        arrivals = generationFilter.deadRanges().visibleArrivals();
        View taken = new View(generation);
        sequence = taken.snapshot.getSequenceNumber();
        view = new NativeRefCount<>(taken, View::free, directory + ": the snapshot is closed");
    }

    @Override
    public RowsVersion version() {
        return version;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        try (Pin<View> pin = view.pin()) {
            return pin.get().family.get(pin.get().options, entityFilter(), key);
        } catch (RocksDBException e) {
            throw EngineException.of(directory, "a row cannot be read", e);
        }
    }

    @Override
    public byte @Nullable [] getFromMemory(byte[] key) {
        try (Pin<View> pin = view.pin()) {
            return pin.get().family.getFromMemory(pin.get().fromMemory(), entityFilter(), key);
        }
    }

    @Override
    public void getAll(List<byte[]> keys, Consumer<byte @Nullable []> values) {
        try (Pin<View> pin = view.pin()) {
            Family family = pin.get().family;
            ReadOptions options = pin.get().options;
            EntityFilter filter = entityFilter();
            if (keys.size() < LOOKUP_KEYS_MIN
                    || family.database().unpartitioned().bypassesFilters()) {
                for (byte[] key : keys) {
                    values.accept(family.get(options, filter, key));
                }
                return;
            }
            for (int from = 0; from < keys.size(); from += LOOKUP_KEYS) {
                List<byte[]> some = keys.subList(from, Math.min(keys.size(), from + LOOKUP_KEYS));
                List<byte[]> candidates = new ArrayList<>(some.size());
                BitSet isCandidate = new BitSet(some.size());
                for (int i = 0; i < some.size(); i++) {
                    if (filter.mayContain(some.get(i))) {
                        candidates.add(some.get(i));
                        isCandidate.set(i);
                    }
                }
                Iterator<byte[]> found = candidates.isEmpty()
                        ? Collections.emptyIterator()
                        : family.database()
                                .db()
                                .multiGetAsList(
                                        options, Collections.nCopies(candidates.size(), family.handle()), candidates)
                                .iterator();
                for (int i = 0; i < some.size(); i++) {
                    if (!isCandidate.get(i)) {
                        values.accept(null);
                        continue;
                    }
                    // The Java binding returns null for a missing row, but also for a corrupt block, an I/O error
                    // and a key beyond the size limit. Only a single lookup tells them apart.
                    byte[] value = found.next();
                    values.accept(
                            value == null
                                    ? family.get(options, filter, some.get(i))
                                    : family.database().hideTombstone(value));
                }
            }
        } catch (RocksDBException e) {
            throw EngineException.of(directory, "a row cannot be read", e);
        }
    }

    @Override
    public EntityFilter entityFilter() {
        return generationFilter.ofSnapshot(sequence);
    }

    @Override
    public void prefetch(byte[] key) {
        if (entityFilter().mayContain(key)) {
            try (RangeCursor rows = rangeCursor()) {
                rows.seek(key, Arrays.copyOf(key, key.length + 1));
            }
        }
    }

    @Override
    public Cursor cursorDownTo(byte[] first) {
        Pin<View> pin = view.pin();
        Slice bound = new Slice(first);
        ReadOptions options = new ReadOptions().setSnapshot(pin.get().snapshot).setIterateLowerBound(bound);
        return new RocksCursor(pin, options, options, bound);
    }

    @Override
    public RangeCursor rangeCursor(ValueFormat format, int expiryNow, SkipLimit limit) {
        Pin<View> pin = view.pin();
        return new RocksRangeCursor(
                directory,
                pin.get().family,
                pin.get().snapshot,
                format,
                new DeadRanges.Reader(arrivals, sequence, expiryNow),
                limit,
                pin::close);
    }

    @Override
    public Cursor cursor() {
        Pin<View> pin = view.pin();
        return new RocksCursor(pin, pin.get().options);
    }

    @Override
    public Cursor uncachedCursor() {
        Pin<View> pin = view.pin();
        return new RocksCursor(pin, pin.get().uncached());
    }

    @Override
    public Cursor cursorOfAll() {
        Pin<View> pin = view.pin();
        return new RocksCursor(pin, pin.get().all());
    }

    @Override
    public ForwardCursor cursorWithTombstones() {
        Pin<View> pin = view.pin();
        Family family = pin.get().family;
        return family.database().allowsBehind()
                ? new TombstoneCursor(
                        directory,
                        family.database().db(),
                        family.handle(),
                        pin.get().all(),
                        pin::close)
                : new RocksCursor(pin, pin.get().all());
    }

    @Override
    public Optional<IngestedLayers> ingestedLayers(boolean keepsTombstones) {
        try (Pin<View> pin = view.pin()) {
            Family family = pin.get().family;
            // Other engines also delete the rows that have expired.
            return keepsTombstones && !family.database().allowsBehind()
                    ? Optional.empty()
                    : RocksIngestedLayers.open(directory, family, pin.get().all(), () -> view.pin()::close);
        } catch (RocksDBException e) {
            throw EngineException.of(directory, "the engine's files cannot be examined", e);
        }
    }

    @Override
    public void close() {
        view.close();
    }

    /** Synchronized, so that a close by another thread cannot free the iterator while it is in use. */
    private final class RocksCursor implements Cursor {
        private final Pin<View> pin;
        private final RocksIterator iterator;
        private final List<AbstractNativeReference> owned;
        /** Null if the engine keeps no tombstones. */
        private final byte @Nullable [] header;

        private boolean closed;

        /** Takes over the pin and the owned objects. */
        RocksCursor(Pin<View> pin, ReadOptions options, AbstractNativeReference... owned) {
            this.owned = List.of(owned);
            this.pin = pin;
            Family family = pin.get().family;
            header = family.database().allowsBehind() ? new byte[Tombstone.BYTES] : null;
            iterator = family.database().db().newIterator(family.handle(), options);
        }

        @Override
        public synchronized void seek(byte[] key) {
            requireOpen();
            iterator.seek(key);
            skipTombstones(true);
        }

        @Override
        public synchronized void seekForPrevious(byte[] key) {
            requireOpen();
            iterator.seekForPrev(key);
            skipTombstones(false);
        }

        @Override
        public synchronized boolean isValid() {
            return !closed && iterator.isValid();
        }

        @Override
        public synchronized void next() {
            requireRow();
            iterator.next();
            skipTombstones(true);
        }

        @Override
        public synchronized void previous() {
            requireRow();
            iterator.prev();
            skipTombstones(false);
        }

        @Override
        public synchronized byte[] key() {
            requireRow();
            return iterator.key();
        }

        @Override
        public synchronized byte[] value() {
            requireRow();
            return iterator.value();
        }

        @Override
        public synchronized void close() {
            if (!closed) {
                closed = true;
                iterator.close();
                owned.forEach(AbstractNativeReference::close);
                pin.close();
            }
        }

        /** RocksDB skips its own tombstones. Those that a restore ingested must not count towards the limits of reads either. */
        private void skipTombstones(boolean isForward) {
            while (header != null
                    && iterator.isValid()
                    && iterator.value(header) == header.length
                    && Tombstone.matches(header)) {
                if (isForward) {
                    iterator.next();
                } else {
                    iterator.prev();
                }
            }
            requireUndamaged();
        }

        private void requireOpen() {
            if (closed) {
                throw new EngineException(directory + ": the cursor is closed");
            }
        }

        /** RocksDB does not check this, and would crash the process. */
        private void requireRow() {
            if (!isValid()) {
                throw new NoSuchElementException("the cursor is not positioned on a row");
            }
        }

        /** An iterator is invalid both at the end and after an error; only its status tells them apart. */
        private void requireUndamaged() {
            if (iterator.isValid()) {
                return;
            }
            try {
                iterator.status();
            } catch (RocksDBException e) {
                throw EngineException.of(directory, "the rows cannot be scanned", e);
            }
        }
    }
}

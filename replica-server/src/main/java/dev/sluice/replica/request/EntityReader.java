package dev.sluice.replica.request;

import dev.sluice.common.data.PackedEntries;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.rpc.LimitExceededException;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.EngineSnapshot.RangeCursor;
import dev.sluice.replica.engine.EntityFilter;
import dev.sluice.replica.engine.ReadableRows;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.EntityGroup;
import dev.sluice.wire.data.EntityPart;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads one part of a get_entities from a snapshot. The rows of a hash key are adjacent, so several of them are read with one seek. Single
 * rows, and rows that are far apart, are collected for batched lookups.
 */
@SuppressWarnings("ByteBufferBackingArray") // the buffers of a range cursor start at offset 0
final class EntityReader implements AutoCloseable {
    /** A seek costs about as much as two lookups. */
    private static final int SEEK_SORT_KEYS_MIN = 3;

    /** A lookup costs about as much as stepping over this many rows. */
    private static final int SKIPS_PER_SORT_KEY = 4;

    private static final int SORT_KEYS_FROM_MEMORY_MAX = 64;
    private static final int PREFETCH_KEYS_MAX = 1000;
    private static final int PREFETCH_SORT_KEY_BYTES_MAX = 128;
    private static final int PENDING_KEYS_MAX = 128;
    private static final int PENDING_BYTES_MAX = 64 << 10;
    private static final int ROWS_BETWEEN_DEADLINE_CHECKS = 1024;
    private static final byte[] EMPTY = {};

    private final EngineSnapshot snapshot;
    private final EntityFilter filter;
    private final LiveRows live;
    private final int headerBytes;
    private final Deadline deadline;
    private final ReplyMemoryReserver memory;
    private final PackedEntries.Writer out;

    /** The keys whose values are the next entries of the result. */
    private final List<byte[]> pending = new ArrayList<>();

    private int pendingBytes;
    private int examined;
    private @Nullable RangeCursor cursor;

    EntityReader(EngineSnapshot snapshot, LiveRows live, Deadline deadline, ReplyMemoryReserver memory) {
        this.snapshot = snapshot;
        this.filter = snapshot.entityFilter();
        this.live = live;
        this.headerBytes = live.values().format().headerBytes();
        this.deadline = deadline;
        this.memory = memory;
        this.out = new PackedEntries.Writer(memory::reserveRow);
    }

    /** True if the part names a single row. Such a part needs no snapshot, and is cheaper to read than to hand to the pool. */
    static boolean isOneRow(EntityPart part) {
        return isOneEntity(part) && part.getGroups().get(0).getSortKeysSize() == 1;
    }

    static boolean isOneEntity(EntityPart part) {
        return part.getGroupsSize() == 1 && part.getGroups().get(0).getHashKeysSize() == 1;
    }

    /** The result of a part that satisfies {@link #isOneEntity}, or null if it needs the read pool. */
    static @Nullable List<Blob> chunksFromMemory(
            ReadableRows rows, EntityPart part, LiveRows live, ReplyMemoryReserver memory) {
        byte[] hashKey = part.getGroups().get(0).getHashKeys().get(0).bytes();
        List<Blob> sortKeys = part.getGroups().get(0).getSortKeys();
        byte[] prefix = StoredKey.of(hashKey, EMPTY);
        SortedMap<byte[], byte[]> entity =
                sortKeys.size() > SORT_KEYS_FROM_MEMORY_MAX ? null : rows.getEntityFromMemory(prefix);
        if (entity == null) {
            return null;
        }
        if (entity.isEmpty()) {
            rows.entityFilter().onMiss();
        }
        requireAscending(sortKeys);
        PackedEntries.Writer out = new PackedEntries.Writer(memory::reserveRow);
        for (Blob sortKey : sortKeys) {
            byte[] stored = entity.get(StoredKey.of(hashKey, sortKey.bytes()));
            addValue(out, live, stored, stored == null ? 0 : stored.length);
        }
        if (sortKeys.isEmpty()) {
            entity.forEach((key, stored) -> {
                if (live.of(stored) != null) {
                    out.add(key, prefix.length, key.length);
                    addValue(out, live, stored, stored.length);
                }
            });
            out.addAbsent();
        }
        return out.finish();
    }

    /** The stored key of a part that satisfies {@link #isOneRow}. */
    static byte[] keyOfRow(EntityPart part) {
        EntityGroup group = part.getGroups().get(0);
        return StoredKey.of(
                group.getHashKeys().get(0).bytes(), group.getSortKeys().get(0).bytes());
    }

    /** The result of a part that satisfies {@link #isOneRow}. */
    static List<Blob> chunksOfRow(byte @Nullable [] stored, LiveRows live, ReplyMemoryReserver memory) {
        PackedEntries.Writer out = new PackedEntries.Writer(memory::reserveRow);
        addValue(out, live, stored, stored == null ? 0 : stored.length);
        return out.finish();
    }

    /** The stored key at which each entity's read begins, or the entity's start where long sort keys would take too much memory. */
    static List<byte[]> firstKeys(EntityPart part) {
        List<byte[]> keys = new ArrayList<>();
        for (EntityGroup group : part.getGroups()) {
            byte[] first = group.getSortKeys().isEmpty()
                    ? EMPTY
                    : group.getSortKeys().get(0).bytes();
            byte[] sortKey = first.length <= PREFETCH_SORT_KEY_BYTES_MAX ? first : EMPTY;
            group.getHashKeys().stream()
                    .limit((long) PREFETCH_KEYS_MAX - keys.size())
                    .forEach(hashKey -> keys.add(StoredKey.of(hashKey.bytes(), sortKey)));
        }
        return keys;
    }

    /** Returns the chunks of the result. Throws {@link IllegalArgumentException} if the part is malformed. */
    List<Blob> read(EntityPart part, ReadAhead ahead) {
        int entities = 0;
        for (EntityGroup group : part.getGroups()) {
            List<Blob> sortKeys = group.getSortKeys();
            requireAscending(sortKeys);
            boolean seeks = sortKeys.size() >= SEEK_SORT_KEYS_MIN;
            for (Blob hashKey : group.getHashKeys()) {
                if (entities == ahead.nextCheck()) {
                    flushLookups();
                    ahead.onRead(entities, examined);
                }
                entities++;
                // Lookups apply the filter themselves.
                if ((seeks || sortKeys.isEmpty()) && MissingEntities.isMissing(filter, hashKey)) {
                    addAbsent(Math.max(1, sortKeys.size()));
                    continue;
                }
                if (sortKeys.isEmpty()) {
                    readAll(hashKey.bytes());
                    continue;
                }
                int done = seeks ? readAdjacent(hashKey.bytes(), sortKeys) : 0;
                // The other hash keys of the group probably have the same layout.
                seeks = done == sortKeys.size();
                for (int i = done; i < sortKeys.size(); i++) {
                    lookUp(StoredKey.of(hashKey.bytes(), sortKeys.get(i).bytes()));
                }
            }
        }
        flushLookups();
        ahead.onRead(entities, examined);
        return out.finish();
    }

    @Override
    public void close() {
        if (cursor != null) {
            cursor.close();
        }
    }

    private void addAbsent(int entries) {
        flushLookups();
        for (int i = 0; i < entries; i++) {
            countRow();
            out.addAbsent();
        }
    }

    private boolean seek(RangeCursor rows, byte[] start, byte[] prefix) {
        boolean isOnRow = rows.seek(start, StoredKey.after(prefix));
        if (!isOnRow) {
            filter.onMiss();
        }
        return isOnRow;
    }

    private void readAll(byte[] hashKey) {
        RangeCursor rows = cursor();
        byte[] prefix = StoredKey.of(hashKey, EMPTY);
        for (boolean isOnRow = seek(rows, prefix, prefix); isOnRow; isOnRow = rows.next()) {
            countRow();
            ByteBuffer value = rows.value();
            if (live.of(value.array()) != null) {
                ByteBuffer key = rows.key();
                out.add(key.array(), prefix.length, key.limit());
                out.add(value.array(), headerBytes, value.limit());
            }
        }
        countRow();
        out.addAbsent();
    }

    /** Reads the sort keys with one seek, until too many other rows are in between. Returns how many sort keys were read. */
    private int readAdjacent(byte[] hashKey, List<Blob> sortKeys) {
        RangeCursor rows = cursor();
        byte[] prefix = StoredKey.of(hashKey, EMPTY);
        boolean isOnRow = seek(rows, StoredKey.of(hashKey, sortKeys.get(0).bytes()), prefix);
        ByteBuffer key = isOnRow ? rows.key() : null;
        int skipped = 0;
        int done = 0;
        while (done < sortKeys.size()) {
            countRow();
            byte[] wanted = sortKeys.get(done).bytes();
            int order = key == null
                    ? 1
                    : Arrays.compareUnsigned(key.array(), prefix.length, key.limit(), wanted, 0, wanted.length);
            if (order > 0) {
                out.addAbsent();
                done++;
                continue;
            }
            if (order == 0) {
                ByteBuffer value = rows.value();
                addValue(out, live, value.array(), value.limit());
                done++;
            } else if (++skipped > SKIPS_PER_SORT_KEY * sortKeys.size()) {
                break;
            }
            key = done < sortKeys.size() && rows.next() ? rows.key() : null;
        }
        return done;
    }

    private void lookUp(byte[] key) {
        countRow();
        pending.add(key);
        pendingBytes += key.length;
        if (pending.size() == PENDING_KEYS_MAX || pendingBytes > PENDING_BYTES_MAX) {
            flushLookups();
        }
    }

    private void flushLookups() {
        if (!pending.isEmpty()) {
            snapshot.getAll(pending, stored -> addValue(out, live, stored, stored == null ? 0 : stored.length));
            pending.clear();
            pendingBytes = 0;
        }
    }

    private static void addValue(PackedEntries.Writer out, LiveRows live, byte @Nullable [] stored, int length) {
        byte[] value = live.of(stored);
        if (value == null) {
            out.addAbsent();
        } else {
            out.add(value, live.values().format().headerBytes(), length);
        }
    }

    /** Returns the cursor, once all earlier entries are in the result. */
    private RangeCursor cursor() {
        flushLookups();
        if (cursor == null) {
            cursor = live.cursorOf(snapshot);
        }
        return cursor;
    }

    private void countRow() {
        if (++examined % ROWS_BETWEEN_DEADLINE_CHECKS != 0) {
            return;
        }
        memory.requireWanted();
        if (deadline.isExpired()) {
            throw LimitExceededException.permanent(
                    "the read reached the time limit of rocksdb_iteration_threshold_time_ms after " + examined
                            + " rows; request fewer rows at a time, or use a scan");
        }
    }

    static void requireAscending(List<Blob> sortKeys) {
        for (int i = 1; i < sortKeys.size(); i++) {
            if (Arrays.compareUnsigned(
                            sortKeys.get(i - 1).bytes(), sortKeys.get(i).bytes())
                    >= 0) {
                throw new IllegalArgumentException("the sort keys are not strictly ascending");
            }
        }
    }
}

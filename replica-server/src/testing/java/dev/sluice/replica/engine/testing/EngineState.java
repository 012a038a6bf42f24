package dev.sluice.replica.engine.testing;

import dev.sluice.bulkload.rows.DeletionMark;
import dev.sluice.bulkload.rows.EntityTombstone;
import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.engine.EngineCompaction.CompactionMark;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.PublishedState;
import dev.sluice.replica.history.ServingOrder;
import dev.sluice.replica.mutation.Change.RowChange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * An immutable state of the in-memory engine. Its maps are never modified.
 *
 * @param epoch the last ended epoch
 * @param generation the current generation
 * @param writes rows written since it became current
 * @param rows stored values by stored key
 * @param kept the rows of the other generations, by id
 * @param compaction the last recorded manual compaction
 */
record EngineState(
        long decree,
        long publishedLoadId,
        long epoch,
        long generation,
        long writes,
        NavigableMap<byte[], byte[]> rows,
        NavigableMap<Long, NavigableMap<byte[], byte[]>> kept,
        ServingOrder order,
        CompactionMark compaction,
        RecordedWrites history,
        long lastWriteMs) {
    static final String FILE = "state";
    private static final String TEMPORARY = "state.tmp";
    private static final int HEADER_BYTES = 9 * Long.BYTES;

    static EngineState empty() {
        return new EngineState(
                0,
                0,
                0,
                0,
                0,
                newRows(),
                new TreeMap<>(),
                ServingOrder.EMPTY,
                CompactionMark.NONE,
                RecordedWrites.NONE,
                0);
    }

    /** Marks a deleted row in an engine that allows loads of mode {@code behind}. */
    static final byte[] TOMBSTONE = new byte[0];

    /** Returns the rows without tombstones. */
    static NavigableMap<byte[], byte[]> visible(NavigableMap<byte[], byte[]> rows) {
        if (rows.values().stream().noneMatch(EngineState::isTombstone)) {
            return rows;
        }
        NavigableMap<byte[], byte[]> visible = newRows();
        rows.forEach((key, value) -> {
            if (!isTombstone(value)) {
                visible.put(key, value);
            }
        });
        return visible;
    }

    static boolean isTombstone(byte[] value) {
        // A real value is never empty, because it has a header.
        return value.length == 0 || deletesEntity(value);
    }

    static boolean deletesEntity(byte @Nullable [] value) {
        return value != null && Tombstone.isOfEntity(value, 0, value.length);
    }

    boolean isInDeletedEntity(byte[] key) {
        return EntityTombstone.hasEntity(key) && deletesEntity(rows.get(EntityTombstone.keyOf(key)));
    }

    /** Returns a delete for each row of the entities that the files delete, in key order. */
    List<RowChange> expandEntityDeletes(List<List<RowChange>> files) {
        NavigableMap<byte[], byte[]> fields = newRows();
        files.stream()
                .flatMap(List::stream)
                .filter(row -> deletesEntity(row.value()))
                .map(row -> EntityTombstone.entityOf(row.key()))
                .forEach(entity -> fields.putAll(rows.subMap(entity, StoredKey.after(entity))));
        fields.values().removeIf(value -> isTombstone(value) || DeletionMark.matches(value));
        return fields.keySet().stream().map(key -> new RowChange(key, null)).toList();
    }

    /** Applies a load of mode {@code behind}: existing rows and tombstones win, but expired rows do not. */
    EngineState behind(Collection<RowChange> loaded, int expiryNow) {
        NavigableMap<byte[], byte[]> changed = newRows();
        changed.putAll(rows);
        for (RowChange row : loaded) {
            byte[] value = row.value();
            if (value != null) {
                byte[] present = changed.get(row.key());
                if (present == null || StoredValue.hasExpired(present, expiryNow)) {
                    changed.put(row.key(), value);
                }
            }
        }
        return new EngineState(
                decree,
                publishedLoadId,
                epoch,
                generation,
                writes,
                changed,
                kept,
                order,
                compaction,
                history,
                lastWriteMs);
    }

    EngineState with(long newDecree, Collection<RowChange> changes) {
        return with(newDecree, changes, false);
    }

    /** Applies changes; with {@code keepsTombstones}, a delete leaves a tombstone. */
    EngineState with(long newDecree, Collection<RowChange> changes, boolean keepsTombstones) {
        if (changes.isEmpty()) {
            return new EngineState(
                    newDecree,
                    publishedLoadId,
                    epoch,
                    generation,
                    writes,
                    rows,
                    kept,
                    order,
                    compaction,
                    history,
                    lastWriteMs);
        }
        NavigableMap<byte[], byte[]> changed = newRows();
        changed.putAll(rows);
        for (RowChange change : changes) {
            if (keepsTombstones && (change.value() == null || Arrays.equals(change.value(), Tombstone.value()))) {
                changed.put(change.key(), TOMBSTONE);
            } else if (change.value() == null) {
                changed.remove(change.key());
            } else {
                changed.put(change.key(), change.value());
            }
        }
        return new EngineState(
                newDecree,
                publishedLoadId,
                epoch,
                generation,
                writes,
                changed,
                kept,
                order,
                compaction,
                history,
                lastWriteMs);
    }

    /** Takes the metadata of a publish, and the rows of the generation that it makes current. Keeps the other generations. */
    EngineState published(PublishedState next, NavigableMap<byte[], byte[]> newRows) {
        var others = new TreeMap<>(kept);
        others.put(generation, rows);
        others.remove(next.generation());
        return new EngineState(
                decree,
                next.loadId(),
                next.epoch(),
                next.generation(),
                next.writesSinceSwitch(),
                newRows,
                others,
                next.order(),
                compaction,
                history.with(next.history(), next.periods()).with(next.guardedWrites()),
                lastWriteMs);
    }

    EngineState marked(long newDecree, long newEpoch) {
        return new EngineState(
                newDecree,
                publishedLoadId,
                Math.max(epoch, newEpoch),
                generation,
                writes,
                rows,
                kept,
                order,
                compaction,
                history,
                lastWriteMs);
    }

    EngineState recorded(RecordedWrites next) {
        return new EngineState(
                decree, publishedLoadId, epoch, generation, writes, rows, kept, order, compaction, next, lastWriteMs);
    }

    EngineState writtenAt(long timeMs) {
        return new EngineState(
                decree,
                publishedLoadId,
                epoch,
                generation,
                writes,
                rows,
                kept,
                order,
                compaction,
                history,
                Math.max(lastWriteMs, timeMs));
    }

    EngineState compacted(CompactionMark mark) {
        return new EngineState(
                decree, publishedLoadId, epoch, generation, writes, rows, kept, order, mark, history, lastWriteMs);
    }

    EngineState written(int count) {
        return new EngineState(
                decree,
                publishedLoadId,
                epoch,
                generation,
                writes + count,
                rows,
                kept,
                order,
                compaction,
                history,
                lastWriteMs);
    }

    EngineState without(long id) {
        var others = new TreeMap<>(kept);
        others.remove(id);
        return new EngineState(
                decree,
                publishedLoadId,
                epoch,
                generation,
                writes,
                rows,
                others,
                order,
                compaction,
                history,
                lastWriteMs);
    }

    /** Loads the state from the directory; the empty state if there is none. */
    static EngineState load(FileSystem files, Path directory) throws IOException {
        Path path = directory.resolve(FILE);
        if (!files.exists(path)) {
            return empty();
        }
        byte[] content;
        try (FileSystem.File file = files.openForRead(path)) {
            content = new byte[(int) file.size()];
            file.read(ByteBuffer.wrap(content), 0);
        }
        ByteBuffer bytes = ByteBuffer.wrap(content);
        if (content.length < HEADER_BYTES || crc(content) != bytes.getLong(content.length - Long.BYTES)) {
            throw new EngineException(path + " is damaged");
        }
        long decree = bytes.getLong();
        long loadId = bytes.getLong();
        long epoch = bytes.getLong();
        long generation = bytes.getLong();
        long writes = bytes.getLong();
        long lastWriteMs = bytes.getLong();
        CompactionMark compaction = new CompactionMark(bytes.getLong(), bytes.getLong());
        NavigableMap<Long, NavigableMap<byte[], byte[]>> kept = new TreeMap<>();
        NavigableMap<byte[], byte[]> rows = nextRows(bytes);
        RecordedWrites history = RecordedWrites.readFrom(bytes);
        Map<Long, Long> replacedBy = new TreeMap<>();
        while (bytes.remaining() > Long.BYTES) {
            long id = bytes.getLong();
            replacedBy.put(id, bytes.getLong());
            kept.put(id, nextRows(bytes));
        }
        ServingOrder order = new ServingOrder(replacedBy);
        return new EngineState(
                decree, loadId, epoch, generation, writes, rows, kept, order, compaction, history, lastWriteMs);
    }

    /** Saves the state to the directory, atomically and durably. */
    void save(FileSystem files, Path directory) throws IOException {
        int size = HEADER_BYTES + size(rows) + history.size();
        for (var other : kept.values()) {
            size += 2 * Long.BYTES + size(other);
        }
        byte[] content = new byte[size];
        ByteBuffer bytes = ByteBuffer.wrap(content)
                .putLong(decree)
                .putLong(publishedLoadId)
                .putLong(epoch)
                .putLong(generation)
                .putLong(writes)
                .putLong(lastWriteMs)
                .putLong(compaction.trigger())
                .putLong(compaction.finishedAtSeconds());
        put(bytes, rows);
        history.writeTo(bytes);
        kept.forEach((id, other) -> put(bytes.putLong(id).putLong(order.replacedBy(id)), other));
        bytes.putLong(crc(content)).flip();
        Path temporary = directory.resolve(TEMPORARY);
        files.delete(temporary);
        try (FileSystem.File file = files.create(temporary)) {
            file.write(bytes, 0);
            file.sync();
        }
        files.rename(temporary, directory.resolve(FILE));
        files.syncDirectory(directory);
    }

    private static long crc(byte[] content) {
        CRC32C crc = new CRC32C();
        crc.update(content, 0, content.length - Long.BYTES);
        return crc.getValue();
    }

    static int size(NavigableMap<byte[], byte[]> rows) {
        int size = Integer.BYTES;
        for (var row : rows.entrySet()) {
            size += 2 * Integer.BYTES + row.getKey().length + row.getValue().length;
        }
        return size;
    }

    static void put(ByteBuffer bytes, NavigableMap<byte[], byte[]> rows) {
        bytes.putInt(rows.size());
        for (var row : rows.entrySet()) {
            bytes.putInt(row.getKey().length).put(row.getKey());
            bytes.putInt(row.getValue().length).put(row.getValue());
        }
    }

    static NavigableMap<byte[], byte[]> nextRows(ByteBuffer bytes) {
        NavigableMap<byte[], byte[]> rows = newRows();
        for (int left = bytes.getInt(); left > 0; left--) {
            byte[] key = next(bytes);
            rows.put(key, next(bytes));
        }
        return rows;
    }

    static byte[] next(ByteBuffer bytes) {
        byte[] part = new byte[bytes.getInt()];
        bytes.get(part);
        return part;
    }

    static NavigableMap<byte[], byte[]> newRows() {
        return new TreeMap<>(Arrays::compareUnsigned);
    }
}

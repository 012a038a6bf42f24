package dev.sluice.shell.fileset;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.TableFacts;
import dev.sluice.bulkload.rows.EntityTombstone;
import dev.sluice.bulkload.rows.KeyText;
import dev.sluice.bulkload.rows.RowCursor;
import dev.sluice.bulkload.rows.Tombstone;
import dev.sluice.bulkload.sst.SstMerge;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Applies the rows of a set's partition to the old rows as a load would, and passes on each row before and after. Used once. */
final class PartitionDiff {
    private final LoadMode mode;
    private final Manifest manifest;
    private final List<Path> files;
    private final int expiryNow;
    /** The prefix of the next entity that the set deletes; null after the last. */
    private byte @Nullable [] nextDeleted = new byte[0];

    interface Sink {
        void add(byte[] key, byte @Nullable [] before, byte @Nullable [] after) throws StoppedException;
    }

    /** @param expiryNow the set's rows that have expired by this time, in seconds since 2016, count as absent */
    PartitionDiff(LoadMode mode, Manifest manifest, List<Path> files, int expiryNow) {
        this.mode = mode;
        this.manifest = manifest;
        this.files = files;
        this.expiryNow = expiryNow;
    }

    /** Without {@code onlyHashKey}, a load that keeps other entities is compared only in the entities of its set.
     * {@code keptWrites} is null if the load keeps none. */
    void walk(RowCursor old, RowsWithKeptWrites.@Nullable Pages keptWrites, byte @Nullable [] onlyHashKey, Sink sink)
            throws IOException, StoppedException {
        boolean deletesEntities = mode == LoadMode.MERGE
                && manifest.table().filter(TableFacts::deletesEntities).isPresent();
        // The tombstone of an entity follows its fields, so a second cursor looks ahead.
        try (SstMerge loaded = new SstMerge(files, manifest.hasDeletes());
                SstMerge ahead = new SstMerge(deletesEntities ? files : List.of(), true)) {
            RowCursor set = keptWrites == null
                    ? loaded
                    : new RowsWithKeptWrites(
                            loaded,
                            keptWrites,
                            onlyHashKey == null ? new byte[0] : StoredKey.of(onlyHashKey, new byte[0]),
                            mode == LoadMode.MERGE);
            boolean hasOld = advance(old);
            boolean hasNew = advance(set);
            byte[] lastOfSet = new byte[0];
            while (hasOld || hasNew) {
                int order = !hasOld ? 1 : !hasNew ? -1 : Arrays.compareUnsigned(old.key(), set.key());
                byte[] key = order < 0 ? old.key() : set.key();
                byte[] entity = EntityTombstone.entityOf(key);
                lastOfSet = order < 0 ? lastOfSet : entity;
                boolean isCompared = onlyHashKey != null
                        ? Arrays.equals(onlyHashKey, StoredKey.hashKey(key))
                        : mode == LoadMode.REPLACE
                                || Arrays.equals(entity, lastOfSet)
                                || (hasNew && Arrays.equals(entity, EntityTombstone.entityOf(set.key())));
                if (isCompared) {
                    byte[] before = order <= 0 ? valueOf(old) : null;
                    boolean isKept = mode == LoadMode.BEHIND
                            ? before != null
                            : mode == LoadMode.MERGE && order < 0 && !isDeleted(ahead, entity);
                    byte[] after = isKept ? before : order < 0 ? null : unlessExpired(valueOf(set));
                    if (before != null || after != null) {
                        sink.add(key, before, after);
                    }
                }
                hasOld = order <= 0 ? advance(old) : hasOld;
                hasNew = order >= 0 ? advance(set) : hasNew;
            }
        }
    }

    private byte @Nullable [] unlessExpired(byte[] value) {
        return StoredValue.hasExpired(value, expiryNow) ? null : value;
    }

    private boolean isDeleted(SstMerge ahead, byte[] entity) throws IOException {
        while (nextDeleted != null && Arrays.compareUnsigned(nextDeleted, entity) < 0) {
            if (!advance(ahead)) {
                nextDeleted = null;
            } else if (Arrays.equals(ahead.value(), Tombstone.ofEntity())) {
                nextDeleted = EntityTombstone.entityOf(ahead.key());
            }
        }
        return Arrays.equals(nextDeleted, entity);
    }

    static boolean advance(RowCursor rows) throws IOException {
        boolean hasRow = rows.next();
        if (hasRow && !StoredKey.isValid(rows.key())) {
            throw invalid(rows);
        }
        return hasRow;
    }

    private static byte[] valueOf(RowCursor rows) throws IOException {
        byte[] value = rows.value();
        if (!StoredValue.isValid(value)) {
            throw invalid(rows);
        }
        return value;
    }

    private static IOException invalid(RowCursor rows) throws IOException {
        return new IOException("the row with " + KeyText.of(rows.key(), rows.key().length)
                + " is invalid (run sluice fileset verify for details)");
    }
}

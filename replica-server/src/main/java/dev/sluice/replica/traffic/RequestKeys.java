package dev.sluice.replica.traffic;

import dev.sluice.common.data.PackedEntries;
import dev.sluice.common.data.StoredKey;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.BatchGetRequest;
import dev.sluice.wire.data.BatchGetResponse;
import dev.sluice.wire.data.CheckAndMutateRequest;
import dev.sluice.wire.data.CheckAndSetRequest;
import dev.sluice.wire.data.EntityGroup;
import dev.sluice.wire.data.EntityPart;
import dev.sluice.wire.data.EntityPartResult;
import dev.sluice.wire.data.IncrRequest;
import dev.sluice.wire.data.MultiGetRequest;
import dev.sluice.wire.data.MultiPutRequest;
import dev.sluice.wire.data.MultiRemoveRequest;
import dev.sluice.wire.data.ScanResponse;
import dev.sluice.wire.data.UpdateRequest;
import dev.sluice.wire.data.WriteEntitiesRequest;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.ToLongFunction;

/** Attributes requests and their bytes to keys. A key is what selects the partition: the hash key or, if that is empty, the sort key. */
final class RequestKeys {
    private RequestKeys() {}

    /** A bare blob is a stored key, and a byte array a hash key. Full scans have no key. */
    static void ofRequest(Object request, Consumer<byte[]> keys) {
        if (request instanceof EntityPart part) {
            for (EntityGroup group : part.getGroups()) {
                group.getHashKeys().forEach(hashKey -> keys.accept(keyOf(hashKey, group)));
            }
        } else if (request instanceof WriteEntitiesRequest write) {
            write.getOperations().forEach(each -> keys.accept(each.getHashKey().bytes()));
        } else if (request instanceof BatchGetRequest batch) {
            ofRows(
                    batch.getKeys(),
                    row -> keyOf(row.getHashKey(), row.getSortKey()),
                    row -> 0,
                    (key, bytes) -> keys.accept(key));
        } else if (request instanceof Blob stored && StoredKey.isValid(stored.bytes())) {
            keys.accept(keyOf(stored.bytes()));
        } else if (request instanceof byte[] hashKey) {
            keys.accept(hashKey);
        } else if (request instanceof UpdateRequest put) {
            ofRequest(put.getKey(), keys);
        } else if (request instanceof IncrRequest incr) {
            ofRequest(incr.getKey(), keys);
        } else if (request instanceof MultiGetRequest get) {
            keys.accept(get.getHashKey().bytes());
        } else if (request instanceof MultiPutRequest put) {
            keys.accept(put.getHashKey().bytes());
        } else if (request instanceof MultiRemoveRequest remove) {
            keys.accept(remove.getHashKey().bytes());
        } else if (request instanceof CheckAndSetRequest checked) {
            keys.accept(checked.getHashKey().bytes());
        } else if (request instanceof CheckAndMutateRequest checked) {
            keys.accept(checked.getHashKey().bytes());
        }
    }

    static void ofReply(Object request, Object reply, long bytes, ObjLongConsumer<byte[]> sizes) {
        if (request instanceof EntityPart part && reply instanceof EntityPartResult result) {
            PackedEntries.Reader entries = new PackedEntries.Reader(result.getChunks());
            for (EntityGroup group : part.getGroups()) {
                for (Blob hashKey : group.getHashKeys()) {
                    sizes.accept(keyOf(hashKey, group), skipEntity(entries, group.getSortKeysSize()));
                }
            }
        } else if (reply instanceof BatchGetResponse batch) {
            ofRows(
                    batch.getData(),
                    row -> keyOf(row.getHashKey(), row.getSortKey()),
                    row -> row.getValue().bytes().length,
                    sizes);
        } else if (reply instanceof ScanResponse scan) {
            ofRows(
                    scan.getKvs(),
                    row -> keyOf(row.getKey().bytes()),
                    row -> (long) row.getKey().bytes().length + row.getValue().bytes().length,
                    sizes);
        } else if (bytes > 0) {
            ofRequest(request, key -> sizes.accept(key, bytes));
        }
    }

    static void ofChanges(List<RowChange> rows, ObjLongConsumer<byte[]> sizes) {
        ofRows(
                rows,
                row -> keyOf(row.key()),
                row -> row.key().length + (row.value() == null ? 0L : row.value().length),
                sizes);
    }

    /** Returns the bytes of an entity. It has one entry per named sort key, or else ends with an absent entry. */
    private static long skipEntity(PackedEntries.Reader entries, int sortKeys) {
        long bytes = 0;
        int length = 0;
        for (int i = 0; sortKeys == 0 ? length >= 0 : i < sortKeys; i++) {
            length = entries.skip();
            bytes += Math.max(0, length);
        }
        return bytes;
    }

    /** Adjacent rows of a key count as one request. */
    private static <T> void ofRows(
            List<T> rows, Function<T, byte[]> keyOf, ToLongFunction<T> bytesOf, ObjLongConsumer<byte[]> sizes) {
        byte[] last = null;
        long bytes = 0;
        for (T row : rows) {
            byte[] key = keyOf.apply(row);
            if (last != null && !Arrays.equals(key, last)) {
                sizes.accept(last, bytes);
                bytes = 0;
            }
            last = key;
            bytes += bytesOf.applyAsLong(row);
        }
        if (last != null) {
            sizes.accept(last, bytes);
        }
    }

    private static byte[] keyOf(Blob hashKey, EntityGroup group) {
        return group.getSortKeys().isEmpty()
                ? hashKey.bytes()
                : keyOf(hashKey, group.getSortKeys().get(0));
    }

    private static byte[] keyOf(Blob hashKey, Blob sortKey) {
        return hashKey.bytes().length > 0 ? hashKey.bytes() : sortKey.bytes();
    }

    private static byte[] keyOf(byte[] stored) {
        if (!StoredKey.isValid(stored)) {
            return stored;
        }
        return StoredKey.hashKeyLength(stored) > 0 ? StoredKey.hashKey(stored) : StoredKey.sortKey(stored);
    }
}

package dev.sluice.replica.request;

import dev.sluice.common.data.PartitionHash;
import dev.sluice.common.data.StoredKey;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.BatchGetRequest;
import dev.sluice.wire.data.EntityGroup;
import dev.sluice.wire.data.EntityPart;
import dev.sluice.wire.data.FullKey;
import dev.sluice.wire.data.GetScannerRequest;
import dev.sluice.wire.data.MultiGetRequest;

/**
 * Checks that a read was sent to the partition of its keys. Any other partition would report existing rows as missing. The keys decide,
 * because the hash in the request header is optional.
 */
interface ReadRouting<Q> {
    /** A malformed key belongs to no partition, and is not found in any. */
    ReadRouting<Blob> STORED_KEY = (key, rules, partition) ->
            !StoredKey.isValid(key.bytes()) || rules.isOf(partition, PartitionHash.ofStoredKey(key.bytes()));

    ReadRouting<Blob> HASH_KEY =
            (hashKey, rules, partition) -> rules.isOf(partition, PartitionHash.of(hashKey.bytes()));

    ReadRouting<MultiGetRequest> MULTI_GET =
            (request, rules, partition) -> HASH_KEY.isCorrect(request.getHashKey(), rules, partition);

    ReadRouting<BatchGetRequest> BATCH_GET = (request, rules, partition) -> {
        for (FullKey key : request.getKeys()) {
            Blob hashed = key.getHashKey().bytes().length > 0 ? key.getHashKey() : key.getSortKey();
            if (!HASH_KEY.isCorrect(hashed, rules, partition)) {
                return false;
            }
        }
        return true;
    };

    /** The rows of an empty hash key are spread over all partitions, so they must be named. */
    ReadRouting<EntityPart> ENTITIES = (part, rules, partition) -> {
        for (EntityGroup group : part.getGroups()) {
            for (Blob hashKey : group.getHashKeys()) {
                boolean isEmpty = hashKey.bytes().length == 0;
                if ((isEmpty && group.getSortKeysSize() != 1)
                        || !HASH_KEY.isCorrect(isEmpty ? group.getSortKeys().get(0) : hashKey, rules, partition)) {
                    return false;
                }
            }
        }
        return true;
    };

    ReadRouting<GetScannerRequest> SCAN = (request, rules, partition) ->
            !Scans.isOfOneHashKey(request) || STORED_KEY.isCorrect(request.getStartKey(), rules, partition);

    boolean isCorrect(Q request, AppRules rules, int partition);
}

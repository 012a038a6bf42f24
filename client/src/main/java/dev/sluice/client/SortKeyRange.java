package dev.sluice.client;

import dev.sluice.common.data.StoredKey;
import dev.sluice.common.rpc.DataRpcs;
import dev.sluice.wire.data.KeyValue;
import dev.sluice.wire.data.MultiGetRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The multi-gets of one hash key.
 *
 * <p>A server examines a limited number of rows per multi_get, and its reply has no position but the last row. If all examined rows were
 * expired or filtered out, a scan reads the range instead, because a scan keeps its position on the server.
 */
record SortKeyRange(Calls calls, PartitionTarget target, Supplier<String> what) {
    /** The servers' default limits of one multi_get. */
    private static final int ROWS_MAX = 3_000;

    private static final int BYTES_MAX = 30 << 20;

    /** Sends one request. */
    CompletableFuture<MultiGetResult> request(MultiGetRequest request) {
        return calls.read(DataRpcs.MULTI_GET, request, target, what).thenApply(reply -> {
            boolean complete = reply.getError() != StorageStatus.INCOMPLETE;
            if (complete) {
                Calls.expectOk(what, reply.getError(), reply.getServer());
            }
            List<Cell> cells = reply.getKvs().stream()
                    .map(kv -> new Cell(kv.getKey().bytes(), kv.getValue().bytes()))
                    .toList();
            return new MultiGetResult(cells, complete);
        });
    }

    /** Reads up to the request's limits. An incomplete result has at least one row. */
    CompletableFuture<MultiGetResult> page(MultiGetRequest request) {
        return request(request)
                .thenCompose(result -> isStuck(result)
                        ? calls.onOneApp((bound, snapshot) -> new Scan(
                                        cursor(bound, request),
                                        request.isReverse(),
                                        limit(request.getMaxKvCount(), ROWS_MAX),
                                        limit(request.getMaxKvSize(), BYTES_MAX))
                                .start())
                        : CompletableFuture.completedFuture(result));
    }

    /** Reads all rows, from one app. */
    CompletableFuture<List<Cell>> all(byte[] hashKey, MultiGetQuery query) {
        return calls.onOneApp(
                (bound, snapshot) -> new SortKeyRange(bound, target, what).rest(hashKey, query, new ArrayDeque<>()));
    }

    private CompletableFuture<List<Cell>> rest(byte[] hashKey, MultiGetQuery query, Deque<List<Cell>> pages) {
        MultiGetRequest request = query.toRequest(hashKey);
        return request(request)
                .thenCompose(result -> isStuck(result)
                        ? new Scan(cursor(calls, request), false, Long.MAX_VALUE, Long.MAX_VALUE).start()
                        : CompletableFuture.completedFuture(result))
                .thenCompose(result -> {
                    if (query.isFromTheEnd()) {
                        pages.addFirst(result.cells());
                    } else {
                        pages.addLast(result.cells());
                    }
                    if (!result.complete()) {
                        return rest(hashKey, query.behind(result), pages);
                    }
                    List<Cell> all = new ArrayList<>();
                    pages.forEach(all::addAll);
                    return CompletableFuture.completedFuture(all);
                });
    }

    private static boolean isStuck(MultiGetResult result) {
        return !result.complete() && result.cells().isEmpty();
    }

    private static int limit(int wanted, int max) {
        return wanted > 0 ? Math.min(wanted, max) : max;
    }

    private ScanCursor cursor(Calls bound, MultiGetRequest request) {
        ScanOptions options = ScanOptions.all()
                .from(request.getStartSortKey().bytes(), request.isStartInclusive())
                .to(request.getStopSortKey().bytes(), request.isStopInclusive())
                .sortKeys(
                        request.getSortKeyFilterType(),
                        request.getSortKeyFilterPattern().bytes());
        return new ScanCursor(
                bound,
                target,
                (request.isNoValue() ? options.keysOnly() : options)
                        .ofHashKey(request.getHashKey().bytes()),
                what.get());
    }

    /** Collects the first or the last rows of a scan. Scans only go forward, so the last rows are known only at the end. */
    private static final class Scan {
        private final ScanCursor cursor;
        private final boolean keepsLast;
        private final long rowsMax;
        private final long bytesMax;
        private final Deque<Cell> cells = new ArrayDeque<>();
        private long bytes;
        private boolean complete = true;

        Scan(ScanCursor cursor, boolean keepsLast, long rowsMax, long bytesMax) {
            this.cursor = cursor;
            this.keepsLast = keepsLast;
            this.rowsMax = rowsMax;
            this.bytesMax = bytesMax;
        }

        CompletableFuture<MultiGetResult> start() {
            return next().whenComplete((result, failure) -> cursor.close());
        }

        private CompletableFuture<MultiGetResult> next() {
            return cursor.next().thenCompose(rows -> {
                rows.forEach(this::add);
                return rows.isEmpty() || (!complete && !keepsLast)
                        ? CompletableFuture.completedFuture(new MultiGetResult(List.copyOf(cells), complete))
                        : next();
            });
        }

        /** As on the server, the row that reaches the limit of bytes is included. */
        private void add(KeyValue row) {
            if (!keepsLast && (cells.size() >= rowsMax || bytes >= bytesMax)) {
                complete = false;
                return;
            }
            cells.addLast(new Cell(
                    StoredKey.sortKey(row.getKey().bytes()), row.getValue().bytes()));
            bytes += size(cells.getLast());
            while (keepsLast && (cells.size() > rowsMax || bytes - size(cells.getFirst()) >= bytesMax)) {
                bytes -= size(cells.removeFirst());
                complete = false;
            }
        }

        private static long size(Cell cell) {
            return (long) cell.sortKey().length + cell.value().length;
        }
    }
}

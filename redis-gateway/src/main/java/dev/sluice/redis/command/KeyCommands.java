package dev.sluice.redis.command;

import dev.sluice.client.MultiGetQuery;
import dev.sluice.client.Row;
import dev.sluice.client.ScanOptions;
import dev.sluice.common.time.Clock;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The commands about the existence, size and expiry of keys and fields. They transfer no values. */
final class KeyCommands {
    private static final byte[] EMPTY = {};
    private static final ScanOptions EXPIRIES = ScanOptions.all().keysOnly().withExpiry();
    private static final int NAMES_BYTES_MAX = 64 << 10;
    private static final long MISSING = -2;
    private static final long PERSISTENT = -1;

    /** The forms in which commands report an expiry. */
    enum Expiry {
        SECONDS_LEFT,
        MILLISECONDS_LEFT,
        UNIX_SECONDS,
        UNIX_MILLISECONDS;

        long of(@Nullable Long unixSeconds, long nowMs, boolean roundsDown) {
            if (unixSeconds == null || unixSeconds == Row.NEVER) {
                return unixSeconds == null ? MISSING : PERSISTENT;
            }
            return switch (this) {
                case SECONDS_LEFT -> Math.max(0, (1000 * unixSeconds - nowMs + (roundsDown ? 0 : 999)) / 1000);
                case MILLISECONDS_LEFT -> Math.max(0, 1000 * unixSeconds - nowMs);
                case UNIX_SECONDS -> unixSeconds;
                case UNIX_MILLISECONDS -> 1000 * unixSeconds;
            };
        }
    }

    private final Keyspace keyspace;
    private final Clock clock;
    private final boolean roundsDown;

    /** @param roundsDown for a gateway that writes: its writes round expiries up, and a TTL must not exceed the one that was set */
    KeyCommands(Keyspace keyspace, Clock clock, boolean roundsDown) {
        this.clock = clock;
        this.roundsDown = roundsDown;
        this.keyspace = keyspace;
    }

    /** Returns the type of a key whose first row has this sort key. */
    static String typeOf(byte[] sortKey) {
        return sortKey.length == 0 ? "string" : "hash";
    }

    Reply exists(Arguments args, Reads reads) {
        List<Supplier<Optional<String>>> types =
                args.from(1).stream().map(key -> readType(key, reads)).toList();
        return out -> out.integer(
                types.stream().filter(type -> type.get().isPresent()).count());
    }

    Reply type(Arguments args, Reads reads) {
        Supplier<Optional<String>> type = readType(args.get(1), reads);
        return out -> out.status(type.get().orElse("none"));
    }

    Reply hlen(Arguments args, Reads reads) {
        Keyspace.Key key = keyspace.resolve(args.get(1));
        // Unlike a count, a multi-get can be hedged.
        MultiGetQuery names = MultiGetQuery.all().from(EMPTY, false).keysOnly().maxBytes(NAMES_BYTES_MAX);
        Supplier<Supplier<Long>> separately = () -> reads.call(
                key,
                view -> view.table()
                        .multiGet(view.hashKey(), names)
                        .thenCompose(result -> result.complete()
                                ? CompletableFuture.completedFuture(
                                        (long) result.cells().size())
                                : view.table()
                                        .count(view.hashKey(), ScanOptions.all().from(EMPTY, false))),
                any -> 0);
        Supplier<Long> count = reads.ofKey(
                key,
                Reads.Extent.ALL_ROWS,
                rows -> (long) rows.tailMap(EMPTY, false).size(),
                separately);
        return out -> out.integer(count.get());
    }

    /** A key has the expiry of its first row. */
    Reply ttl(Arguments args, Reads reads, Expiry form) {
        Keyspace.Key key = keyspace.resolve(args.get(1));
        Supplier<Optional<Long>> expiry = reads.ofKey(
                key,
                Reads.Extent.FIRST_ROW,
                rows -> rows.values().stream().findFirst().map(Row::expiryUnixSeconds),
                () -> reads.call(key, view -> expiryOf(view), any -> 0));
        return out -> out.integer(form.of(expiry.get().orElse(null), clock.wallMs(), roundsDown));
    }

    Reply httl(Arguments args, Reads reads, Expiry form) {
        if (!args.keyword(2).equals("fields")) {
            throw CommandException.syntax();
        }
        if (args.integer(3) != args.size() - 4) {
            throw new CommandException("ERR numfields must match the number of fields");
        }
        Keyspace.Key key = keyspace.resolve(args.get(1));
        List<byte[]> fields = args.from(4);
        Supplier<Map<byte[], Long>> expiries = reads.ofKey(
                key,
                Reads.Extent.ALL_ROWS,
                KeyCommands::expiriesIn,
                () -> reads.call(key, view -> expiriesOf(view, fields), found -> 64L * found.size()));
        return out -> {
            Map<byte[], Long> found = expiries.get();
            out.array(fields.size());
            fields.forEach(field -> out.integer(form.of(found.get(field), clock.wallMs(), roundsDown)));
        };
    }

    private static Map<byte[], Long> expiriesIn(NavigableMap<byte[], Row> rows) {
        Map<byte[], Long> expiries = new TreeMap<>(Arrays::compareUnsigned);
        rows.tailMap(EMPTY, false).forEach((field, row) -> expiries.put(field, row.expiryUnixSeconds()));
        return expiries;
    }

    private Supplier<Optional<String>> readType(byte[] name, Reads reads) {
        Keyspace.Key key = keyspace.resolve(name);
        return reads.ofKey(
                key,
                Reads.Extent.FIRST_ROW,
                rows -> rows.keySet().stream().findFirst().map(KeyCommands::typeOf),
                () -> readTypeSeparately(key, reads));
    }

    private Supplier<Optional<String>> readTypeSeparately(Keyspace.Key key, Reads reads) {
        if (key.hashKey().length == 0) {
            return reads.call(
                    key, view -> expiryOf(view).thenApply(expiry -> expiry.map(any -> typeOf(EMPTY))), any -> 0);
        }
        MultiGetQuery first = MultiGetQuery.all().maxRows(1).keysOnly();
        return reads.call(
                key,
                view -> view.table().multiGet(view.hashKey(), first).thenCompose(result -> {
                    // The server may have reached its limit among expired rows.
                    boolean isKnown = result.complete() || !result.cells().isEmpty();
                    return isKnown
                            ? CompletableFuture.completedFuture(
                                    result.cells().stream().findFirst().map(cell -> typeOf(cell.sortKey())))
                            : firstRow(view).thenApply(found -> found.map(row -> typeOf(row.sortKey())));
                }),
                any -> 0);
    }

    private CompletableFuture<Optional<Long>> expiryOf(Keyspace.Key key) {
        if (key.hashKey().length > 0) {
            return firstRow(key).thenApply(row -> row.map(Row::expiryUnixSeconds));
        }
        // The rows of the empty hash key are spread over all partitions, so only its string counts.
        return key.table()
                .ttl(EMPTY, EMPTY)
                .thenApply(
                        found -> found.map(ttl -> ttl.isForever() ? Row.NEVER : clock.wallMs() / 1000 + ttl.seconds()));
    }

    private static CompletableFuture<Optional<Row>> firstRow(Keyspace.Key key) {
        return key.table()
                .firstRows(key.hashKey(), EXPIRIES.batchRows(1))
                .thenApply(rows -> rows.stream().findFirst());
    }

    /** Reads the range of the fields from one snapshot: in one batch if possible, because that can be hedged, and otherwise with a scan. */
    private static CompletableFuture<Map<byte[], Long>> expiriesOf(Keyspace.Key key, List<byte[]> fields) {
        NavigableSet<byte[]> wanted = new TreeSet<>(Arrays::compareUnsigned);
        wanted.addAll(fields);
        Map<byte[], Long> found = new TreeMap<>(Arrays::compareUnsigned);
        Consumer<Row> collect = row -> {
            if (row.sortKey().length > 0 && wanted.contains(row.sortKey())) {
                found.put(row.sortKey(), row.expiryUnixSeconds());
            }
        };
        ScanOptions range =
                EXPIRIES.from(wanted.first(), true).to(wanted.last(), true).batchRows(ScanOptions.BATCH_ROWS_MAX);
        return key.table().firstRows(key.hashKey(), range).thenCompose(rows -> {
            byte[] last =
                    rows.isEmpty() ? wanted.last() : rows.get(rows.size() - 1).sortKey();
            CompletableFuture<List<Row>> rest = Arrays.equals(last, wanted.last())
                    ? CompletableFuture.completedFuture(List.of())
                    : key.table()
                            .firstRows(key.hashKey(), range.from(last, false).batchRows(1));
            return rest.thenCompose(more -> {
                if (!more.isEmpty()) {
                    return key.table()
                            .scan(key.hashKey(), range)
                            .forEachAsync(collect)
                            .thenApply(count -> found);
                }
                rows.forEach(collect);
                return CompletableFuture.completedFuture(found);
            });
        });
    }
}

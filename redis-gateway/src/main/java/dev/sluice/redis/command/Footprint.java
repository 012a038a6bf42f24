package dev.sluice.redis.command;

import dev.sluice.client.Entity;
import dev.sluice.client.EntityQuery;
import dev.sluice.client.Interest;
import dev.sluice.client.Row;
import dev.sluice.client.Table;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Plans steps without running them, to find out what they read. */
public final class Footprint implements Reads {
    private final List<Read> reads = new ArrayList<>();
    private final Set<Keyspace.Key> keys = new HashSet<>();
    private boolean readsAllKeys;

    /**
     * A read of one key.
     *
     * @param query null unless the read can be part of a batch read
     */
    record Read(Keyspace.Key key, @Nullable EntityQuery query, Extent extent) {
        /** Empty for all rows. */
        List<byte[]> sortKeys() {
            return query == null ? List.of() : query.sortKeys();
        }
    }

    List<Read> reads() {
        return reads;
    }

    /** Whether the step changes something that the planned steps read. */
    public boolean isChangedBy(WriteStep step) {
        return readsAllKeys
                || (!keys.isEmpty() && step.operations().stream().anyMatch(each -> keys.contains(each.key)));
    }

    @Override
    public Reply plan(Step step) {
        try {
            return step.plan(this);
        } catch (CommandException | IllegalArgumentException e) {
            return out -> {}; // the batch reports it
        }
    }

    @Override
    public Supplier<Entity> entity(Table table, EntityQuery query) {
        return add(new Read(new Keyspace.Key(table, query.hashKey()), query, Extent.VALUES));
    }

    @Override
    public <T> Supplier<T> ofKey(
            Keyspace.Key key,
            Extent extent,
            Function<NavigableMap<byte[], Row>, T> fromRows,
            Supplier<Supplier<T>> separately) {
        return add(new Read(key, null, extent));
    }

    @Override
    public <T> Supplier<T> call(Function<Interest, CompletableFuture<T>> read, ToLongFunction<T> bytes) {
        readsAllKeys = true;
        return Footprint::noResult;
    }

    @Override
    public <T> Supplier<T> largeCall(Function<Interest, CompletableFuture<T>> read, ToLongFunction<T> bytes) {
        return call(read, bytes);
    }

    @Override
    public <T> Supplier<T> cached(Supplier<CompletableFuture<T>> read) {
        return Footprint::noResult;
    }

    private <T> Supplier<T> add(Read read) {
        reads.add(read);
        keys.add(read.key());
        return Footprint::noResult;
    }

    @SuppressWarnings("TypeParameterUnusedInFormals") // never returns
    private static <T> T noResult() {
        throw new IllegalStateException("the read was only planned");
    }
}

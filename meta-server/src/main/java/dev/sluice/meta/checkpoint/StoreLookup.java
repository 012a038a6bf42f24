package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.load.StoreExecutors;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the blocking store lookup that precedes a request's decision, off the network thread. */
final class StoreLookup {
    /** The pool for unknown store names from clients, and for places whose store is not resolved yet. */
    private static final String UNKNOWN_STORE = "unknown";

    /** Shorter than a client's default timeout, so that the client learns the cause. */
    static final long LIMIT_MS = 9_000;

    private StoreLookup() {}

    /** A blocking store call. */
    interface StoreCall<T> {
        T query() throws SourceException, BlockStoreException;
    }

    /**
     * The threads for the directory that a request names, by a place or else by a section and a path.
     *
     * @param appName empty if only the directory itself is read
     */
    static Executor threads(
            BlockStores stores,
            StoreExecutors storeThreads,
            @Nullable String place,
            @Nullable String provider,
            @Nullable String path,
            @Nullable String appName) {
        // Requests do not share the threads of running loads and checkpoints.
        String app = Objects.requireNonNullElse(appName, "");
        if (place == null || place.isEmpty()) {
            String store = provider != null && stores.names().contains(provider) ? provider : UNKNOWN_STORE;
            return storeThreads.of(
                    store, "requests for " + StoreExecutors.owner(Objects.requireNonNullElse(path, "/"), app));
        }
        // Finding the store of a place touches no file, but may have to open the store.
        return question -> storeThreads.of(UNKNOWN_STORE, place).execute(() -> {
            BlockStores.Place found;
            try {
                found = stores.find(place);
            } catch (SourceException | RuntimeException e) {
                question.run(); // it resolves the place too, and reports the error to its client
                return;
            }
            threads(stores, storeThreads, null, found.provider(), found.path(), app)
                    .execute(question);
        });
    }

    /** Like {@link #query}, but refuses the request at the limit. A store that answers later starts nothing. */
    static <T, R> CompletableFuture<R> queryWithin(
            MetaLeader leader,
            long limitMs,
            Executor threads,
            StoreCall<T> question,
            Function<T, CompletableFuture<R>> then,
            BiFunction<ErrorCode, String, R> refuse) {
        AtomicBoolean isDecided = new AtomicBoolean();
        CompletableFuture<R> late = new CompletableFuture<>();
        EventLoop.Timer limit = leader.schedule(limitMs, () -> {
            if (!isDecided.getAndSet(true)) {
                late.complete(refuse.apply(
                        ErrorCode.ERR_FS_INTERNAL,
                        "the store did not answer the meta leader within " + limitMs / 1000
                                + " s, so nothing was changed: check the mount or the connection on the meta servers"));
            }
        });
        return query(threads, question, found -> isDecided.getAndSet(true) ? late : then.apply(found), refuse)
                .applyToEither(late, reply -> reply)
                .whenComplete((reply, failure) -> limit.cancel());
    }

    /**
     * Runs {@code question} on the given threads and passes its result to {@code then}.
     *
     * @param refuse builds the error reply if the store call fails
     */
    static <T, R> CompletableFuture<R> query(
            Executor threads,
            StoreCall<T> question,
            Function<T, CompletableFuture<R>> then,
            BiFunction<ErrorCode, String, R> refuse) {
        CompletableFuture<R> answer = new CompletableFuture<>();
        threads.execute(() -> {
            T found;
            try {
                found = question.query();
            } catch (SourceException e) {
                answer.complete(refuse.apply(e.code(), String.valueOf(e.getMessage())));
                return;
            } catch (BlockStoreException | RuntimeException e) {
                answer.complete(refuse.apply(ErrorCode.ERR_FS_INTERNAL, String.valueOf(e.getMessage())));
                return;
            }
            var unused = then.apply(found).whenComplete((reply, failure) -> {
                if (failure == null) {
                    answer.complete(reply);
                } else {
                    answer.completeExceptionally(failure);
                }
            });
        });
        return answer;
    }
}

package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.common.ErrorCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** For handlers that ask a store first. */
final class StoreQuestion {
    private StoreQuestion() {}

    /** What a store is asked; may take long. */
    interface Question<T> {
        T ask() throws SourceException, BlockStoreException;
    }

    /** Whose threads ask: names that clients make up, and places whose store is not known yet, share theirs. */
    static String threadsOf(BlockStores stores, @Nullable String provider) {
        return provider != null && stores.names().contains(provider) ? provider : "unknown";
    }

    /**
     * The threads of the store that a request names, by a place or else by its section. Shared threads only find out whose place it is,
     * which touches no file: so a mount that hangs keeps none of them.
     */
    static Executor threads(
            BlockStores stores,
            Function<String, ? extends Executor> storeThreads,
            @Nullable String place,
            @Nullable String provider) {
        if (place == null || place.isEmpty()) {
            return storeThreads.apply(threadsOf(stores, provider));
        }
        return question -> storeThreads.apply(threadsOf(stores, null)).execute(() -> {
            String found;
            try {
                found = stores.find(place).provider();
            } catch (SourceException | RuntimeException e) {
                question.run(); // it looks for the place too, and tells its client why there is none
                return;
            }
            storeThreads.apply(found).execute(question);
        });
    }

    /**
     * Asks on these threads, and goes on with what the store says.
     *
     * @param refuse makes the reply if the store refuses, or does not answer
     */
    static <T, R> CompletableFuture<R> ask(
            Executor threads,
            Question<T> question,
            Function<T, CompletableFuture<R>> then,
            BiFunction<ErrorCode, String, R> refuse) {
        CompletableFuture<R> answer = new CompletableFuture<>();
        threads.execute(() -> {
            T found;
            try {
                found = question.ask();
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

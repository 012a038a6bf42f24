package dev.sluice.meta.load;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.bulkload.store.RetryingStore;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.time.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Work of a meta server that reads a store. It may take any time while the store answers. Its retries end with its result. Thread-safe. */
public final class StoreWork<T> {
    private final EventLoop timer;
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final StopSignal stop = new StopSignal();
    private volatile long progressMs;
    private volatile String lastError = "";

    public StoreWork(EventLoop timer) {
        this.timer = timer;
        this.progressMs = timer.nowMs();
        var _ = result.whenComplete((answer, failure) -> stop.stop());
    }

    public CompletableFuture<T> result() {
        return result;
    }

    /** Is stopped once there is a result. */
    public StopSignal stop() {
        return stop;
    }

    /** Returns the stores for this work: they retry, and each answer counts as progress. */
    public BlockStores retrying(BlockStores stores, Runnable onProgress) {
        return RetryingStore.ofAll(stores, stop, listener(onProgress));
    }

    BlockStore retrying(BlockStore store, Runnable onProgress) {
        return new RetryingStore(store, stop, listener(onProgress));
    }

    private RetryingStore.Listener listener(Runnable onProgress) {
        return new RetryingStore.Listener() {
            @Override
            public void onProgress() {
                progressMs = timer.nowMs();
                lastError = "";
                onProgress.run();
            }

            @Override
            public void onRetry(BlockStoreException failure) {
                lastError = " (last error: " + failure.getMessage() + ")";
            }
        };
    }

    /** A suffix for messages; empty unless a request is being retried. */
    public String lastError() {
        return lastError;
    }

    long idleMs() {
        return timer.nowMs() - progressMs;
    }

    /** Fails the result once the work has made no progress for that long. */
    public void failWhenHung(long hungMs, Supplier<Exception> failure) {
        long leftMs = hungMs - idleMs();
        if (leftMs <= 0) {
            result.completeExceptionally(failure.get());
        } else {
            stop.onStop(timer.schedule(leftMs, () -> failWhenHung(hungMs, failure))::cancel);
        }
    }
}

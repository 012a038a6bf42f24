package dev.sluice.bulkload.store;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.Internal;
import java.util.function.LongSupplier;

/** Applies the {@link StorePolicy} to the consecutive failures of one request or transfer. Not thread-safe. */
@Internal
public final class StoreRetries {
    private final long retryMs;
    private final LongSupplier nowMs;
    private final Patience.Pause pause;
    private int failures;
    private long firstFailureMs;

    /** The time from the first failure to the start of the latest attempt. */
    private long elapsedMs;

    public StoreRetries(BlockStore store, StopSignal stop) {
        this(
                store.retryMs().orElse(StorePolicy.RETRY_MS),
                StoreTime.of(store)::nowMs,
                ms -> StoreTime.of(store).sleep(stop, ms));
    }

    StoreRetries(long retryMs, LongSupplier nowMs, Patience.Pause pause) {
        this.retryMs = retryMs;
        this.nowMs = nowMs;
        this.pause = pause;
    }

    /** Restarts the retry time. */
    public void onProgress() {
        failures = 0;
        elapsedMs = 0;
    }

    /**
     * Waits until the next attempt is due, or throws the failure. The last attempt starts after the retry time, so a shorter fault never
     * fails a call, however long the attempts take.
     *
     * @param onRetry runs before the wait
     */
    public void backOff(BlockStoreException failure, Runnable onRetry) throws BlockStoreException, StoppedException {
        if (!StorePolicy.isTransient(failure) || failure.hasOutlastedRetries()) {
            throw failure;
        }
        if (elapsedMs >= retryMs) {
            throw failure.afterRetries();
        }
        if (failures++ == 0) {
            firstFailureMs = nowMs.getAsLong();
        }
        onRetry.run();
        long pauseMs = StorePolicy.BACKOFF.delayMs(failures);
        pause.sleep(pauseMs);
        elapsedMs = Math.max(elapsedMs + pauseMs, nowMs.getAsLong() - firstFailureMs);
    }
}

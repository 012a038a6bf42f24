package dev.sluice.bulkload.store;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.Backoff;
import java.io.IOException;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a store again, with growing pauses, while it fails in ways that may go away by themselves.
 *
 * <p>A store that has failed for the whole time is asked once for everything that follows, until it does something again: so
 * work that ends because of it does not wait for each file that it would take back. Safe for use by several threads.
 */
public final class Patience {
    /** How long a store is asked again if nothing else is said. */
    public static final long MS_DEFAULT = 180_000;

    private static final Logger LOG = LoggerFactory.getLogger(Patience.class);
    private static final Backoff BACKOFF = new Backoff(250, 15_000);

    private final long msMax;
    private final Pause pause;
    private volatile boolean isSpent;
    private volatile boolean isWaiting;

    /** Waits, unless it is asked to stop. */
    public interface Pause {
        void sleep(long ms) throws StoppedException;
    }

    /** What is asked of a store. */
    public interface Call<T> {
        T run() throws IOException;
    }

    /** The same without an answer. */
    public interface Action {
        void run() throws IOException;
    }

    /** The usual one, which ends with the work that it is for. */
    public Patience(StopSignal stop) {
        this(MS_DEFAULT, stop::sleep);
    }

    /** As long as the store says, else the usual one. */
    public Patience(BlockStore store, StopSignal stop) {
        this(store.retryMs().orElse(MS_DEFAULT), stop::sleep);
    }

    /**
     * For those who pause by themselves: true if the store is not asked again.
     *
     * @param attemptsMax counts if the store does not say how long it is asked
     * @param waitedMs all pauses so far
     */
    public static boolean isSpent(BlockStore store, int attempts, int attemptsMax, long waitedMs) {
        OptionalLong retryMs = store.retryMs();
        return retryMs.isPresent() ? waitedMs >= retryMs.getAsLong() : attempts >= attemptsMax;
    }

    /** @param msMax all pauses of one call together; 0 asks once */
    public Patience(long msMax, Pause pause) {
        this.msMax = msMax;
        this.pause = pause;
    }

    /** Does it, and does it again while it fails with {@link BlockStoreException.Kind#TRANSIENT}. */
    public <T> T call(Call<T> call) throws IOException {
        long waitedMs = 0;
        long pauseMs = BACKOFF.firstMs();
        while (true) {
            try {
                T answer = call.run();
                isSpent = false;
                isWaiting = false;
                return answer;
            } catch (BlockStoreException e) {
                if (e.kind() != BlockStoreException.Kind.TRANSIENT || isSpent) {
                    throw e;
                }
                if (waitedMs >= msMax) {
                    isSpent = true;
                    throw e;
                }
                if (!isWaiting) {
                    isWaiting = true;
                    LOG.warn("the store is asked again for up to {} s: {}", msMax / 1000, e.getMessage());
                }
                waitOrThrow(pauseMs, e);
                waitedMs += pauseMs;
                pauseMs = BACKOFF.nextMs(pauseMs);
            }
        }
    }

    /** The same for what has no answer. */
    public void run(Action action) throws IOException {
        var unused = call(() -> {
            action.run();
            return this;
        });
    }

    private void waitOrThrow(long ms, BlockStoreException failure) throws BlockStoreException {
        try {
            pause.sleep(ms);
        } catch (StoppedException e) {
            isSpent = true;
            failure.addSuppressed(e);
            throw failure;
        }
    }
}

package dev.sluice.shell.fileset;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.RetryingStore;
import dev.sluice.bulkload.work.StopSignal;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** While open, turns Ctrl-C and SIGTERM into a stop signal and delays JVM exit until the work has cleaned up. */
public final class StopOnExit implements AutoCloseable {
    private static final long CLEAN_UP_SECONDS_MAX = 20;

    private static final Logger LOG = LoggerFactory.getLogger(StopOnExit.class);

    private static final StopSignal EXITING = new StopSignal();

    private final CountDownLatch ended = new CountDownLatch(1);
    private final Thread hook;

    /** Installs a shutdown hook that triggers {@code stop}. */
    public StopOnExit(StopSignal stop) {
        hook = new Thread(
                () -> {
                    stop.stop();
                    EXITING.stop();
                    awaitEnd();
                },
                "stop-on-exit");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** Returns a view of the store whose reads are retried, but not after Ctrl-C. */
    public static BlockStore retrying(BlockStore store) {
        return new RetryingStore(store, EXITING);
    }

    @Override
    public void close() {
        ended.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            LOG.debug("Cannot remove the shutdown hook because the process is already exiting", e);
        }
    }

    private void awaitEnd() {
        try {
            if (!ended.await(CLEAN_UP_SECONDS_MAX, TimeUnit.SECONDS)) {
                System.err.println("the command did not stop in time; temporary files may remain");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

package dev.sluice.replica.lifecycle;

import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.storage.StorageServices;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits until a closed replica is no longer used by its loads, log, engine or readers. */
final class ReplicaCloser {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCloser.class);
    /** Load work normally stops promptly, but may hang in a block store. */
    private static final long WORK_END_MS_MAX = 10_000;

    private final StorageServices services;
    private final EventLoop control;

    ReplicaCloser(StorageServices services, EventLoop control) {
        this.services = services;
        this.control = control;
    }

    /** Releases the replica, so that its engine directory can be reopened, and runs {@code then} on the disk's maintenance pool. */
    void release(Replica closed, boolean flush, Runnable then) {
        afterLoadWork(closed, () -> {
            var _ = closed.release(flush)
                    .thenRunAsync(
                            () -> {
                                awaitUnused(closed);
                                then.run();
                            },
                            services.maintenance(closed.path()));
        });
    }

    private void awaitUnused(Replica released) {
        try {
            if (!services.awaitUnused(released.gpid(), released.engine())) {
                LOG.warn(
                        "{}: the engine is still being read; continuing without waiting for the readers",
                        released.gpid());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs the action once the replica's load work has stopped, because a late write would recreate the directory. */
    private void afterLoadWork(Replica closed, Runnable action) {
        CompletableFuture<Boolean> inTime = new CompletableFuture<>();
        var _ = closed.loads().ended().whenComplete((nothing, failure) -> inTime.complete(true));
        EventLoop.Timer timer = control.schedule(WORK_END_MS_MAX, () -> inTime.complete(false));
        // Submit from the loop: a new pool thread inherits the submitter's priority, which is low for load threads.
        var unusedToo = inTime.thenAcceptAsync(
                isInTime -> {
                    timer.cancel();
                    if (!isInTime) {
                        LOG.warn(
                                "{}: a bulk load task did not stop in time; closing the replica anyway", closed.gpid());
                    }
                    services.maintenance(closed.path()).execute(action);
                },
                control::execute);
    }
}

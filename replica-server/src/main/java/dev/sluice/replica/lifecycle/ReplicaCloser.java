package dev.sluice.replica.lifecycle;

import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.driver.ReplicaServices;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits until nothing uses a closed replica any more: its loads, its log and engine, and those who read there. */
final class ReplicaCloser {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCloser.class);
    /** Work of a load ends soon after it is told to; a store that hangs may keep it. */
    private static final long WORK_END_MS_MAX = 10_000;

    private final ReplicaServices services;
    private final EventLoop control;

    ReplicaCloser(ReplicaServices services, EventLoop control) {
        this.services = services;
        this.control = control;
    }

    /** Then another engine can be opened in the same place. Runs what comes next where it may wait for that disk. */
    void release(Replica closed, boolean flush, Runnable then) {
        afterItsWork(closed, () -> {
            var unused = closed.release(flush)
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
                LOG.warn("{}: its engine is still being read; what comes next does not wait", released.gpid());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs it once nothing works for the replica's loads: what still wrote there would make its directory anew. */
    private void afterItsWork(Replica closed, Runnable action) {
        CompletableFuture<Boolean> inTime = new CompletableFuture<>();
        var unused = closed.hooks().ended().whenComplete((nothing, failure) -> inTime.complete(true));
        EventLoop.Timer timer = control.schedule(WORK_END_MS_MAX, () -> inTime.complete(false));
        // On the loop: a thread that the pool starts has the priority of whoever hands over the task, and that of loads
        // is low.
        var unusedToo = inTime.thenAcceptAsync(
                isInTime -> {
                    timer.cancel();
                    if (!isInTime) {
                        LOG.warn("{}: work of its load does not end; it is closed all the same", closed.gpid());
                    }
                    services.maintenance(closed.path()).execute(action);
                },
                control::execute);
    }
}

package dev.sluice.replica.node;

import dev.sluice.common.time.EventLoop;
import dev.sluice.wire.internal.ReplicaReport;
import dev.sluice.wire.internal.ReplicaRole;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The graceful shutdown of a node: it gives up its lease, lets its primaries commit their outstanding writes, and notifies the leader.
 *
 * <p>Only the first step is needed for safety, since the node then acts as if its lease had expired. The second spares clients writes of
 * unknown outcome. For the same reason a node with primaries stays up a moment longer: clients keep coming until the leader has chosen new
 * primaries, and can retry after a rejection but not always after a broken connection. Runs on the control loop.
 */
final class Departure {
    private static final Logger LOG = LoggerFactory.getLogger(Departure.class);
    private static final long WRITES_MS_MAX = 500;
    private static final long LEADER_MS_MAX = 500;
    private static final long CHECK_INTERVAL_MS = 5;

    private final EventLoop loop;
    private final Supplier<CompletableFuture<List<ReplicaReport>>> reports;
    private final Runnable sendNotice;
    private final CompletableFuture<Void> left;
    private boolean hadPrimaries;
    private boolean isSent;
    private boolean streamEnded;

    /** Creates the departure; {@code left} is completed when the server may shut down. */
    Departure(
            EventLoop loop,
            Supplier<CompletableFuture<List<ReplicaReport>>> reports,
            Runnable sendNotice,
            CompletableFuture<Void> left) {
        this.loop = loop;
        this.reports = reports;
        this.sendNotice = sendNotice;
        this.left = left;
    }

    void begin(Lease lease) {
        LOG.info("This server has stopped serving and is handing its partitions over to the other replicas");
        lease.relinquish();
        loop.schedule(WRITES_MS_MAX, this::sendDeparture);
        awaitWrites();
    }

    /** Called when the stream ends: the leader has received the departure, or no longer can. */
    void onStreamEnded() {
        streamEnded = true;
        if (!isSent || !hadPrimaries) {
            left.complete(null);
        }
    }

    private void awaitWrites() {
        var _ = reports.get()
                .whenComplete((all, failure) -> loop.execute(() -> {
                    if (all == null) {
                        LOG.warn("Cannot determine whether writes are in progress", failure);
                        sendDeparture();
                        return;
                    }
                    hadPrimaries |= all.stream().anyMatch(replica -> replica.getRole() == ReplicaRole.PRIMARY);
                    if (all.stream().noneMatch(Departure::hasWritesInFlight)) {
                        sendDeparture();
                    } else if (!isSent && !left.isDone()) {
                        loop.schedule(CHECK_INTERVAL_MS, this::awaitWrites);
                    }
                }));
    }

    private static boolean hasWritesInFlight(ReplicaReport replica) {
        return replica.getRole() == ReplicaRole.PRIMARY
                && replica.getLastPreparedDecree() > replica.getLastCommittedDecree();
    }

    private void sendDeparture() {
        if (isSent || left.isDone()) {
            return;
        }
        isSent = true;
        sendNotice.run();
        loop.schedule(LEADER_MS_MAX, () -> {
            left.complete(null);
            if (!streamEnded) {
                LOG.warn(
                        "The meta leader did not respond within {} ms: clients may have to wait for node_grace_ms",
                        LEADER_MS_MAX);
            }
        });
    }
}

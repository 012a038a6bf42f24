package dev.sluice.replica.request;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.time.Clock;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.lifecycle.Replicas;
import dev.sluice.wire.internal.AppDescription;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Holds the gate of each partition on this node, and delays or rejects throttled requests. */
final class RequestThrottler {
    private static final int WAITING_MAX = 20_000;

    private final Replicas replicas;
    private final BooleanSupplier deniesClients;
    private final Clock clock;
    private final Map<Gpid, PartitionThrottles> gates = new ConcurrentHashMap<>();
    private final AtomicInteger waiting = new AtomicInteger();

    RequestThrottler(Replicas replicas, BooleanSupplier deniesClients, Clock clock) {
        this.replicas = replicas;
        this.deniesClients = deniesClients;
        this.clock = clock;
    }

    /**
     * Returns the replica of a partition, or null if the request is finished: it was failed because the replica is not here, or dropped
     * because clients are denied.
     */
    @Nullable
    Replica find(Gpid gpid, Responder<?> responder) {
        return find(gpid, responder, responder::drop);
    }

    @Nullable
    Replica find(Gpid gpid, Responder<?> responder, Runnable silence) {
        if (deniesClients.getAsBoolean()) {
            silence.run();
            return null;
        }
        Replica replica = replicas.find(gpid);
        if (replica == null) {
            gates.remove(gpid);
            responder.fail(ErrorCode.ERR_OBJECT_NOT_FOUND);
        }
        return replica;
    }

    /** Returns the replica's gate for its current app description. */
    PartitionThrottles of(Replica replica) {
        AppDescription app = replica.view().app();
        PartitionThrottles known = gates.get(replica.gpid());
        if (known == null) {
            // Evict the gates of removed replicas, which may never get another request.
            gates.keySet().removeIf(gpid -> replicas.find(gpid) == null);
        }
        return known != null && known.isFor(app)
                ? known
                : gates.compute(
                        replica.gpid(),
                        (gpid, before) -> before != null && before.isFor(app)
                                ? before
                                : new PartitionThrottles(app, before, clock.nowMs()));
    }

    /**
     * Continues or rejects a request after its throttling delay. If too many requests are already delayed, it is rejected immediately.
     *
     * @param goOn runs on the calling thread or the replica's loop; must not block
     */
    void applyVerdict(
            Replica replica, Throttle.Verdict verdict, Responder<?> responder, boolean refusedSilently, Runnable goOn) {
        Runnable then = verdict.rejected() ? () -> refuse(responder, refusedSilently) : goOn;
        if (verdict.waitMs() <= 0) {
            then.run();
        } else if (waiting.incrementAndGet() > WAITING_MAX) {
            waiting.decrementAndGet();
            refuse(responder, refusedSilently);
        } else {
            replica.loop().schedule(verdict.waitMs(), () -> {
                waiting.decrementAndGet();
                then.run();
            });
        }
    }

    private static void refuse(Responder<?> responder, boolean silently) {
        if (silently) {
            responder.drop();
        } else {
            responder.fail(ErrorCode.ERR_BUSY);
        }
    }
}

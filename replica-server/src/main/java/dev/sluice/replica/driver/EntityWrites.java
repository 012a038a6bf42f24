package dev.sluice.replica.driver;

import dev.sluice.bulkload.load.KeepWrites;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.data.PartitionHash;
import dev.sluice.common.rpc.LimitExceededException;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.atomic.EntityWrite;
import dev.sluice.replica.disk.ReadPool;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.mutation.Change;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.replica.storage.EngineSlot;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates a replica's {@link EntityWrite}s on the read pool, passes them to {@link ClientWrites} in the order of their arrival, and tells
 * whether such an early result still holds. Confined to the replica's event loop, except for {@link #add}.
 */
final class EntityWrites {
    private static final Logger LOG = LoggerFactory.getLogger(EntityWrites.class);

    /** About 1 MiB. Forgetting the changes only causes second evaluations. */
    private static final int CHANGED_MAX = 16_000;

    private final EventLoop loop;
    private final EngineSlot slot;
    private final ClientWrites writes;
    private final Queue<Request> arrived = new ConcurrentLinkedQueue<>();
    private final AtomicInteger unanswered = new AtomicInteger();
    private BooleanSupplier wouldBeDiscarded = () -> false;
    private Runnable beforeWrite = () -> {};
    private int queued;

    /** The decree of the last change by the hash of its entity, for the mutations after one decree and through the other. */
    private Map<Long, Long> changed = new HashMap<>();

    private long trackedAfter;
    private long trackedThrough;

    EntityWrites(EventLoop loop, EngineSlot slot, ClientWrites writes) {
        this.loop = loop;
        this.slot = slot;
        this.writes = writes;
    }

    /** Refuses writes while a load is under way that would discard them. */
    void refuseWhile(BooleanSupplier condition) {
        wouldBeDiscarded = condition;
    }

    /** A mark that the action proposes precedes the write in the log. */
    void beforeEachWrite(Runnable action) {
        beforeWrite = action;
    }

    /** True if every write that has passed that check is applied or refused. */
    boolean isIdle() {
        return queued == 0;
    }

    /** Thread-safe; {@code done} runs on the loop. The request memory of the server bounds the queue. */
    void add(
            EntityWrite write,
            WriteOrigin origin,
            Executor reads,
            long deadlineMs,
            BiConsumer<@Nullable Long, ErrorCode> done) {
        Request request = new Request(write, origin, deadlineMs, done);
        unanswered.incrementAndGet();
        arrived.add(request);
        try {
            reads.execute(request);
        } catch (RejectedExecutionException e) {
            request.refuse();
        }
    }

    /** Called after the mutation's own writes are answered. */
    void onApplied(Mutation mutation) {
        long decree = mutation.decree();
        if (unanswered.get() == 0
                || decree != trackedThrough + 1
                || changed.size() > CHANGED_MAX
                || mutation.change() instanceof Change.Publish) {
            changed = changed.isEmpty() ? changed : new HashMap<>();
            trackedAfter = decree;
        } else if (mutation.change() instanceof Change.Rows rows) {
            rows.rows().forEach(row -> changed.put(PartitionHash.ofStoredKey(row.key()), decree));
        }
        trackedThrough = decree;
    }

    /** One write, from its arrival to its answer. */
    final class Request implements ReadPool.Refusable {
        final EntityWrite write;
        final WriteOrigin origin;
        private final long deadlineMs;
        private final BiConsumer<@Nullable Long, ErrorCode> done;

        /** The early evaluation has seen at least this decree. */
        private long seenDecree;

        /** Null until the early evaluation has ended. */
        private @Nullable ErrorCode outcome;

        private Request(
                EntityWrite write, WriteOrigin origin, long deadlineMs, BiConsumer<@Nullable Long, ErrorCode> done) {
            this.write = write;
            this.origin = origin;
            this.deadlineMs = deadlineMs;
            this.done = done;
        }

        @Override
        public void run() {
            try {
                Engine engine = slot.engine();
                seenDecree = engine.status().appliedDecree();
                write.evaluateEarly(engine.reader(), loop.wallMs());
            } catch (EngineException e) {
                LOG.debug("An early evaluation failed; the final one handles the cause if it lasts", e);
            } finally {
                loop.execute(() -> end(ErrorCode.ERR_OK));
            }
        }

        @Override
        public void refuse() {
            loop.execute(() -> end(ErrorCode.ERR_INVALID_STATE));
        }

        /** True if the client has given up, and may have sent later writes that this one must not overwrite. */
        boolean isLate() {
            return loop.nowMs() >= deadlineMs;
        }

        /** True if no applied mutation has changed what the early evaluation read. */
        boolean isCurrent() {
            long applied = slot.appliedDecree();
            return seenDecree == applied
                    || (trackedAfter <= seenDecree
                            && trackedThrough == applied
                            && write.entities().stream()
                                    .allMatch(entity ->
                                            changed.getOrDefault(PartitionHash.ofStoredKey(entity), 0L) <= seenDecree));
        }

        private void end(ErrorCode error) {
            outcome = outcome == null ? error : outcome;
            for (Request first = arrived.peek(); first != null && first.outcome != null; first = arrived.peek()) {
                arrived.remove().enqueue(first.outcome);
            }
        }

        private void enqueue(ErrorCode error) {
            queued++;
            if (!error.isOk()) {
                answer(null, error);
            } else if (wouldBeDiscarded.getAsBoolean()) {
                write.refuse(LimitExceededException.temporary(KeepWrites.WOULD_BE_DISCARDED));
                answer(null, ErrorCode.ERR_CAPACITY_EXCEEDED);
            } else {
                beforeWrite.run();
                writes.add(this, this::answer);
            }
        }

        private void answer(@Nullable Long decree, ErrorCode error) {
            queued--;
            unanswered.decrementAndGet();
            done.accept(decree, error);
        }
    }
}

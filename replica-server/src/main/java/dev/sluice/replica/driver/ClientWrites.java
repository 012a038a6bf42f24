package dev.sluice.replica.driver;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.atomic.AtomicWrite;
import dev.sluice.replica.engine.ReadableRows;
import dev.sluice.replica.mutation.Change.Mark;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.replica.replication.Role;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.replication.Write;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes client writes to a replica's event loop and returns their results. */
final class ClientWrites {
    private static final Logger LOG = LoggerFactory.getLogger(ClientWrites.class);

    private final EventLoop loop;
    private final RoleHost replica;
    private final LongSupplier timeMs;
    private final ConcurrentLinkedQueue<Incoming> inbox = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean inboxScheduled = new AtomicBoolean();
    private final Map<Long, PendingClientWrite> unanswered = new HashMap<>();
    private long lastToken;
    private long hold;

    /** A write queued for the loop. For an atomic operation, {@code rows} is empty. */
    private record Incoming(List<RowChange> rows, PendingClientWrite writer) {}

    /** Creates the queue; {@code timeMs} gives the timestamps of mutations. */
    ClientWrites(EventLoop loop, RoleHost replica, LongSupplier timeMs) {
        this.timeMs = timeMs;
        this.loop = loop;
        this.replica = replica;
    }

    /** Thread-safe; {@code done} runs on the loop. */
    void add(List<RowChange> rows, BiConsumer<@Nullable Long, ErrorCode> done) {
        add(new Incoming(rows, new PendingClientWrite(null, done)));
    }

    /** Thread-safe; {@code done} runs on the loop, or never: see {@link PendingClientWrite#refuse}. */
    void add(AtomicWrite operation, BiConsumer<@Nullable Long, ErrorCode> done) {
        add(new Incoming(List.of(), new PendingClientWrite(operation, done)));
    }

    private void add(Incoming incoming) {
        inbox.add(incoming);
        if (inboxScheduled.compareAndSet(false, true)) {
            loop.execute(this::drainInbox);
        }
    }

    private void drainInbox() {
        inboxScheduled.set(false);
        Incoming next = inbox.poll();
        while (next != null) {
            PendingClientWrite writer = next.writer();
            AtomicWrite operation = writer.operation();
            if (replica.isClosed() || hold != 0) {
                writer.refuse(ErrorCode.ERR_INVALID_STATE);
            } else {
                long token = expect(writer);
                Write write = operation == null
                        ? new Write(token, next.rows())
                        : Write.toBeEvaluated(token, operation.bytes());
                replica.perform(replica.role().onWrite(write, loop.nowMs(), timeMs.getAsLong() * 1000));
            }
            next = inbox.poll();
        }
    }

    /** Evaluates a batch, unless the requesting role has ended and so has already rejected the writes. */
    void evaluate(Role requester, List<Write> round, ReadableRows engine) {
        if (replica.isClosed() || replica.role() != requester) {
            return;
        }
        List<Write> evaluated;
        try {
            evaluated = AtomicWriteEvaluator.of(round, unanswered, engine::get, loop.wallMs());
        } catch (RuntimeException e) {
            LOG.error("{}: cannot evaluate an atomic write", replica, e);
            replica.fail("rows cannot be read: " + e.getMessage());
            return;
        }
        replica.perform(requester.onEvaluated(evaluated, loop.nowMs()));
    }

    void mark(Mark mark, BiConsumer<@Nullable Long, ErrorCode> done) {
        if (replica.isClosed()) {
            done.accept(null, ErrorCode.ERR_INVALID_STATE);
            return;
        }
        replica.perform(replica.role()
                .onMark(expect(new PendingClientWrite(null, done)), mark, loop.nowMs(), timeMs.getAsLong() * 1000));
    }

    /** Refuses client writes, which clients retry, until the id is 0 again. */
    void setHold(long id) {
        hold = id;
    }

    /** The time with which a write would be stamped now. */
    long wallMs() {
        return timeMs.getAsLong();
    }

    long hold() {
        return hold;
    }

    /** True if no write or mark is queued or being replicated. */
    boolean isIdle() {
        return unanswered.isEmpty();
    }

    private long expect(PendingClientWrite writer) {
        unanswered.put(++lastToken, writer);
        return lastToken;
    }

    void committed(long token, long decree) {
        PendingClientWrite writer = unanswered.remove(token);
        if (writer != null) {
            writer.committed(decree);
        }
    }

    void refuse(long token, ErrorCode error) {
        PendingClientWrite writer = unanswered.remove(token);
        if (writer != null) {
            writer.refuse(error);
        }
    }

    /** Fails all pending writes. */
    void close() {
        unanswered.values().forEach(writer -> writer.refuse(ErrorCode.ERR_INVALID_STATE));
        unanswered.clear();
    }
}

package dev.sluice.redis;

import dev.sluice.client.ClientException;
import dev.sluice.client.Entity;
import dev.sluice.client.EntityQuery;
import dev.sluice.client.Outcome;
import dev.sluice.client.Table;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.memory.MemoryBudget;
import dev.sluice.redis.command.CommandException;
import dev.sluice.redis.command.Reads;
import dev.sluice.redis.command.Reply;
import dev.sluice.redis.command.Step;
import dev.sluice.redis.resp.ReplyWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consecutive commands of one connection, whose reads run together. The size of the results is unknown in advance: if they grow too large,
 * the batch drops its last commands, which the connection runs again later. Confined to the worker's thread.
 */
final class Batch implements Reads {
    private static final Logger LOG = LoggerFactory.getLogger(Batch.class);

    /** The results that a batch of more than one command may hold. */
    static final long BYTES_MAX = 8 << 20;

    private static final int READS_MAX = 20_000;
    private static final int CONCURRENT_CALLS_MAX = 64;
    private static final int ROW_OVERHEAD = 16;

    /** Follows a batch. */
    interface Listener {
        /** The batch holds more results. */
        void onGrown();

        /** All reads have ended. Never called during {@link #start}. */
        void onDone();
    }

    private final Worker worker;
    private final Listener listener;
    private final long replyBytesMax;
    private final boolean isIsolated;
    private final List<Entry> entries = new ArrayList<>();
    private final List<Slot<?>> slots = new ArrayList<>();
    private final List<EntitySlot> entitySlots = new ArrayList<>();
    private final Queue<CallSlot<?>> waitingCalls = new ArrayDeque<>();
    private int concurrentCalls = CONCURRENT_CALLS_MAX;
    private int planned;
    private int kept;
    private int unfinished;
    private long bytes;
    private long reportedBytes;
    private boolean hasFailures;
    private long startNanos;

    /** @param isIsolated whether this is a single command that shares no request with other connections */
    Batch(Worker worker, Listener listener, long replyBytesMax, boolean isIsolated) {
        this.worker = worker;
        this.listener = listener;
        this.replyBytesMax = replyBytesMax;
        this.isIsolated = isIsolated;
    }

    /** One command of the connection; {@code EXEC} counts as one. */
    private static final class Entry {
        private final int index;
        private final int firstSlot;
        private @Nullable Reply reply;
        private long bytes;
        private boolean isTooLarge;

        Entry(int index, int firstSlot) {
            this.index = index;
            this.firstSlot = firstSlot;
        }
    }

    /** The place for the result of one read. */
    private class Slot<T> implements Supplier<T> {
        final Entry entry = entries.get(entries.size() - 1);

        @Nullable
        T result;

        @Nullable
        String error;

        @Override
        public T get() {
            return Objects.requireNonNull(result);
        }

        boolean isWanted() {
            return entry.index < kept && !entry.isTooLarge;
        }

        void succeed(T value, long size) {
            if (isWanted()) {
                result = value;
                grow(entry, size);
            }
            finishRead();
        }

        void fail(Throwable failure) {
            error = errorOf(failure);
            hasFailures = true;
            finishRead();
        }
    }

    /** A query that is part of a batch read. */
    final class EntitySlot extends Slot<Entity> {
        final Table table;
        final EntityQuery query;

        private EntitySlot(Table table, EntityQuery query) {
            this.table = table;
            this.query = query;
        }

        void complete(Outcome<Entity> outcome) {
            if (outcome instanceof Outcome.Failed<Entity> failed) {
                if (failed.why().error() == ErrorCode.ERR_INVALID_DATA && !isIsolated) {
                    // The server's reply was too large, perhaps because of other commands.
                    keepAtMost(entry.index);
                }
                fail(failed.why());
                return;
            }
            Entity entity = outcome.resultOrThrow();
            boolean hasOwnSortKeys = query.sortKeys().isEmpty();
            long size = 0;
            for (int i = 0; i < entity.size(); i++) {
                byte[] value = entity.value(i).orElse(null);
                size += value == null
                        ? 0
                        : value.length + ROW_OVERHEAD + (hasOwnSortKeys ? entity.sortKey(i).length : 0);
            }
            succeed(entity, size);
        }
    }

    private final class CallSlot<T> extends Slot<T> {
        private final Supplier<CompletableFuture<T>> read;
        private final ToLongFunction<T> size;

        CallSlot(Supplier<CompletableFuture<T>> read, ToLongFunction<T> size) {
            this.read = read;
            this.size = size;
        }

        void start() {
            CompletableFuture<@Nullable T> running = CompletableFuture.completedFuture(this)
                    .thenCompose(slot -> isWanted() ? read.get() : CompletableFuture.completedFuture(null));
            var unused = running.whenComplete((value, failure) -> worker.execute(() -> {
                startCall();
                if (failure != null) {
                    fail(failure);
                } else if (value != null) {
                    succeed(value, size.applyAsLong(value));
                } else {
                    finishRead();
                }
            }));
        }
    }

    int size() {
        return entries.size();
    }

    boolean isFull() {
        return slots.size() >= READS_MAX;
    }

    /** The memory of the results. */
    long bytes() {
        return bytes;
    }

    void add(Step step) {
        Entry entry = new Entry(entries.size(), slots.size());
        entries.add(entry);
        entry.reply = plan(step);
    }

    @Override
    public Supplier<Entity> entity(Table table, EntityQuery query) {
        EntitySlot slot = new EntitySlot(table, query);
        slots.add(slot);
        entitySlots.add(slot);
        return slot;
    }

    @Override
    public <T> Supplier<T> call(Supplier<CompletableFuture<T>> read, ToLongFunction<T> size) {
        CallSlot<T> slot = new CallSlot<>(read, size);
        slots.add(slot);
        waitingCalls.add(slot);
        return slot;
    }

    @Override
    public <T> Supplier<T> largeCall(Supplier<CompletableFuture<T>> read, ToLongFunction<T> size) {
        concurrentCalls = 1;
        return call(read, size);
    }

    @Override
    public Reply plan(Step step) {
        int first = slots.size();
        int number = ++planned;
        Reply reply;
        try {
            reply = step.plan(this);
        } catch (CommandException | IllegalArgumentException e) {
            return out -> {
                worker.metrics.invalidCommands.increment();
                out.error(errorOf(e));
            };
        }
        // The steps of a transaction report their own failures.
        int end = planned == number ? slots.size() : first;
        return out -> {
            for (int i = first; hasFailures && i < end; i++) {
                String error = slots.get(i).error;
                if (error != null) {
                    worker.metrics.failedCommands.increment();
                    out.error(error);
                    return;
                }
            }
            reply.write(out);
        };
    }

    /** Starts the reads. Returns false if there are none, so that the replies can be written at once. */
    boolean start() {
        kept = entries.size();
        unfinished = slots.size();
        if (unfinished == 0) {
            return false;
        }
        startNanos = System.nanoTime();
        if (isIsolated) {
            worker.execute(() -> worker.read(entitySlots));
        } else if (!entitySlots.isEmpty()) {
            worker.readSoon(entitySlots);
        }
        for (int i = 0; i < concurrentCalls && !waitingCalls.isEmpty(); i++) {
            startCall();
        }
        return true;
    }

    /** Writes the replies of the first commands, and returns their number. It is 0 if the first command must run in isolation. */
    int write(ReplyWriter out) {
        for (int i = 0; i < kept; i++) {
            Entry entry = entries.get(i);
            if (entry.isTooLarge) {
                worker.metrics.failedCommands.increment();
                out.error("ERR the reply exceeds reply_bytes_max, " + replyBytesMax
                        + " bytes: read fewer keys at a time, or use HSCAN");
            } else {
                Objects.requireNonNull(entry.reply).write(out);
                release(entry);
            }
        }
        return kept;
    }

    /** Drops the commands from this index on, with their results. */
    void keepAtMost(int count) {
        while (kept > count) {
            release(entries.get(--kept));
        }
    }

    private void startCall() {
        CallSlot<?> next = waitingCalls.poll();
        if (next != null) {
            next.start();
        }
    }

    private void grow(Entry entry, long size) {
        entry.bytes += size;
        bytes += size;
        if (entry.bytes > replyBytesMax) {
            entry.isTooLarge = true;
            release(entry);
        }
        while (bytes > BYTES_MAX && kept > 1) {
            keepAtMost(kept - 1);
        }
        if (bytes > reportedBytes + MemoryBudget.SMALL_BYTES) {
            reportedBytes = bytes;
            listener.onGrown();
        }
    }

    private void release(Entry entry) {
        int end = entry.index + 1 < entries.size() ? entries.get(entry.index + 1).firstSlot : slots.size();
        for (int i = entry.firstSlot; i < end; i++) {
            slots.get(i).result = null;
        }
        bytes -= entry.bytes;
        entry.bytes = 0;
    }

    private void finishRead() {
        if (--unfinished == 0) {
            long nowNanos = System.nanoTime();
            worker.metrics.latency.record(nowNanos - startNanos, TimeUnit.NANOSECONDS);
            if (!hasFailures) {
                worker.onRead(nowNanos);
            }
            listener.onDone();
        }
    }

    private static String errorOf(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof CommandException) {
            return String.valueOf(cause.getMessage());
        }
        if (cause instanceof ClientException known) {
            return (known.error() == ErrorCode.ERR_ACL_DENY ? "NOPERM " : "ERR ") + known.getMessage();
        }
        if (cause instanceof IllegalArgumentException) {
            return "ERR " + cause.getMessage();
        }
        LOG.error("A command failed unexpectedly", cause);
        return "ERR internal error: " + cause;
    }
}

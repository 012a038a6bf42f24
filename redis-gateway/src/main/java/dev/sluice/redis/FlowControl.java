package dev.sluice.redis;

import dev.sluice.common.memory.MemoryBudget;
import dev.sluice.common.time.Clock;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Owns the memory of all connections, and decides which of them may read input, may run a batch, or must be closed. It does no I/O.
 * Thread-safe; small reads take no lock.
 *
 * <p>Requests and replies have separate shares. A batch waits only for the share of replies, which clients free by reading. Many clients
 * read only after they have sent a whole pipeline, so the input of a connection with unsent replies is read ahead. A client that frees
 * nothing is closed. No connection therefore waits forever.
 */
final class FlowControl {
    static final long SMALL_BYTES = MemoryBudget.SMALL_BYTES;

    /** The size of a command, and of the unsent replies, before authentication. */
    static final int UNAUTHENTICATED_BYTES_MAX = 4 << 10;

    private static final long STALL_MS = 60_000;

    /** Applies instead if a stalled client blocks its own input or the batches of others. */
    private static final long BLOCKING_STALL_MS = 5_000;

    /** The expected results of the large batches in flight. More would only delay small reads, which share the connections to the servers. */
    private static final long WINDOW_BYTES = 32 << 20;

    /** A batch occupies the window at most this long, so that an unavailable partition does not block the others. */
    private static final long RESERVATION_MS = 500;

    /** A batch of this size lets smaller ones go first for a millisecond. */
    private static final long BYTES_PER_YIELDED_MS = 1 << 10;

    /** The bounds of one connection; see {@link GatewayOptions}. */
    record Limits(int pipelineCommands, long requestBytes, long replyBytes) {}

    /** A connection. The methods are called on any thread, and must only schedule their work. */
    interface Holder {
        /** Its queued batch may start. */
        void onAdmitted();

        /** It must close, because the memory of all connections exceeds the limit. Its account is closed already. */
        void onEvicted();
    }

    /**
     * The memory of a connection.
     *
     * @param unparsed input that was read ahead
     * @param parsed commands that are ready to run, and the results of their writes
     * @param incomplete a partial command, and an open transaction
     * @param results rows of the running batch
     * @param unsent replies that the socket has not accepted
     */
    record Usage(long unparsed, long parsed, long incomplete, long results, long unsent) {
        static final Usage NONE = new Usage(0, 0, 0, 0, 0);

        long requests() {
            return unparsed + parsed + incomplete;
        }

        long replies() {
            return results + unsent;
        }
    }

    private final Limits limits;
    private final long bytesMax;
    private final Clock clock;
    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong replies = new AtomicLong();
    private final Set<Account> accounts = new LinkedHashSet<>();
    private final NavigableSet<Account> queue = new TreeSet<>(
            Comparator.comparingLong((Account account) -> account.dueMs).thenComparingLong(account -> account.id));

    /** The accounts with a reservation, oldest first. */
    private final Set<Account> admitted = new LinkedHashSet<>();

    private volatile boolean hasQueue;
    private long reserved;
    private long lastId;

    FlowControl(Limits limits, long bytesMax, Clock clock) {
        this.limits = limits;
        this.bytesMax = bytesMax;
        this.clock = clock;
    }

    Limits limits() {
        return limits;
    }

    long bytesMax() {
        return bytesMax;
    }

    long bytes() {
        return requests.get() + replies.get();
    }

    synchronized Account open(Holder holder) {
        Account account = new Account(holder, ++lastId);
        accounts.add(account);
        return account;
    }

    /** The second condition lets a reply proceed that is larger than the share. */
    private boolean fitsReplies(long bytes, long others) {
        return others + bytes <= bytesMax / 2 || others <= bytesMax / 8;
    }

    private synchronized boolean isShortOfMemory() {
        return !queue.isEmpty() && !fitsReplies(queue.first().expected, replies.get());
    }

    private synchronized void admit() {
        long nowMs = clock.nowMs();
        for (Iterator<Account> each = admitted.iterator(); each.hasNext(); ) {
            Account oldest = each.next();
            if (nowMs - oldest.admittedMs < RESERVATION_MS) {
                break;
            }
            reserved -= oldest.expected;
            each.remove();
        }
        while (!queue.isEmpty()) {
            Account next = queue.first();
            boolean fitsWindow = reserved == 0 || reserved + next.expected <= WINDOW_BYTES;
            if (!fitsWindow || !fitsReplies(next.expected, replies.get() + reserved)) {
                break;
            }
            queue.remove(next);
            admitted.add(next);
            reserved += next.expected;
            next.admittedMs = nowMs;
            next.holder.onAdmitted();
        }
        hasQueue = !queue.isEmpty();
    }

    /** Closes the connections that have held the most memory for the longest time without progress. */
    private synchronized void evict() {
        long nowMs = clock.nowMs();
        while (bytes() > bytesMax && !accounts.isEmpty()) {
            Account worst = Collections.max(accounts, Comparator.comparingDouble(each -> each.burden(nowMs)));
            worst.close();
            worst.holder.onEvicted();
        }
    }

    /** The part of one connection. Only {@link #close} may be called on another thread than the connection's. */
    final class Account {
        private final Holder holder;
        private final long id;

        /** Replaced under this account's lock, which is taken after that of the flow control. */
        private volatile Usage usage = Usage.NONE;

        private volatile boolean isClosed;
        private volatile long progressMs = clock.nowMs();
        private long sentMs = progressMs;
        private long receivedBytes;
        private boolean hasQueued;

        // Guarded by the flow control.
        private long expected;
        private long dueMs;
        private long admittedMs;

        private Account(Holder holder, long id) {
            this.holder = holder;
            this.id = id;
        }

        boolean isClosed() {
            return isClosed;
        }

        void update(Usage now) {
            Usage before = replace(now);
            if (before.unsent() == 0 && now.unsent() > 0) {
                onSent();
            }
            if (bytes() > bytesMax) {
                evict();
            }
            if (hasQueue && now.replies() < before.replies()) {
                admit();
            }
        }

        void onSent() {
            sentMs = clock.nowMs();
            progressMs = sentMs;
        }

        /** A client that is still sending its pipeline is not stalled. */
        void onReceived(int bytes) {
            receivedBytes += bytes;
            if (receivedBytes >= SMALL_BYTES) {
                receivedBytes = 0;
                progressMs = clock.nowMs();
            }
        }

        /** Whether a connection with this many parsed commands, of this size, may parse more. */
        boolean mayParse(int commands, long bytes, boolean isAuthenticated) {
            long limit = isAuthenticated && !areRequestsCrowded() ? limits.requestBytes() : UNAUTHENTICATED_BYTES_MAX;
            return commands < limits.pipelineCommands() && bytes < limit;
        }

        /** Whether the connection may read input that it cannot parse yet. */
        boolean mayReadAhead(boolean isAuthenticated) {
            return isAuthenticated
                    && usage.unparsed() < limits.requestBytes()
                    && (usage.unsent() > 0 ? requests.get() < bytesMax / 8 * 3 : !areRequestsCrowded());
        }

        /** Whether the connection may run commands. Replies pile up only if the client could not finish sending otherwise. */
        boolean mayRun(boolean isAuthenticated, boolean isInputBlocked) {
            if (!isAuthenticated) {
                return usage.unsent() <= UNAUTHENTICATED_BYTES_MAX;
            }
            return usage.unsent() <= SMALL_BYTES || (isInputBlocked && usage.unsent() < limits.replyBytes());
        }

        /**
         * Returns true if a batch with results of about this size may start at once, and otherwise queues it.
         *
         * @param yieldMs batches that arrive within this time go first
         */
        boolean admitOrQueue(long expectedBytes, long yieldMs) {
            if (expectedBytes <= SMALL_BYTES && usage.unsent() <= SMALL_BYTES) {
                return true;
            }
            hasQueued = true;
            synchronized (FlowControl.this) {
                if (!isClosed) {
                    expected = expectedBytes;
                    dueMs = clock.nowMs() + yieldMs + expectedBytes / BYTES_PER_YIELDED_MS;
                    queue.add(this);
                    admit();
                }
            }
            return false;
        }

        /** Whether the running batch may keep results of this size. Otherwise it drops them, and queues again with their known size. */
        boolean mayKeep(long resultBytes) {
            return resultBytes <= SMALL_BYTES || fitsReplies(resultBytes, replies.get() - usage.results());
        }

        void onBatchEnded() {
            if (hasQueued) {
                hasQueued = false;
                leaveQueue();
            }
        }

        /** Called periodically while the connection has work. Returns why it must be closed, or null. */
        @Nullable
        String onTick(boolean isInputBlocked, boolean isEnding) {
            if (hasQueue) {
                admit();
            }
            long stalledMs = clock.nowMs() - (isInputBlocked ? sentMs : progressMs);
            long unsent = usage.unsent();
            if (unsent == 0 || stalledMs < BLOCKING_STALL_MS) {
                return null;
            }
            String stall = "it has not read its " + unsent + " bytes of replies for " + stalledMs / 1000 + " s";
            if (isInputBlocked && !mayRun(true, true)) {
                return stall
                        + ", and the rest of its pipeline does not fit: send shorter pipelines, or raise reply_bytes_max";
            }
            if (isShortOfMemory()) {
                return stall + ", and commands wait for memory: send shorter pipelines, or increase the heap";
            }
            return stalledMs >= STALL_MS && (unsent > SMALL_BYTES || isInputBlocked || isEnding) ? stall : null;
        }

        /** Frees the memory, and counts none from now on. */
        void close() {
            synchronized (this) {
                replace(Usage.NONE);
                isClosed = true;
            }
            synchronized (FlowControl.this) {
                accounts.remove(this);
                leaveQueue();
            }
        }

        private void leaveQueue() {
            synchronized (FlowControl.this) {
                queue.remove(this);
                reserved -= admitted.remove(this) ? expected : 0;
                admit();
            }
        }

        private boolean areRequestsCrowded() {
            return requests.get() > bytesMax / 8;
        }

        private synchronized Usage replace(Usage now) {
            Usage before = usage;
            if (!isClosed && !now.equals(before)) {
                usage = now;
                requests.addAndGet(now.requests() - before.requests());
                replies.addAndGet(now.replies() - before.replies());
            }
            return before;
        }

        private double burden(long nowMs) {
            Usage now = usage;
            long bytes = now.requests() + now.replies();
            return bytes <= SMALL_BYTES ? bytes : bytes * (1 + Math.max(0, nowMs - progressMs) / 1e3);
        }
    }
}

package dev.sluice.replica.load;

import dev.sluice.bulkload.transfer.TransferSlots;
import dev.sluice.common.time.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A replica's pending request for a download slot, or the slot that it holds. Confined to the replica's event loop. */
final class SlotRequest {
    private static final long REVIEW_MS = 1_000;

    private final TransferSlots slots;
    private final EventLoop loop;
    private final int appId;
    private final String requester;
    private TransferSlots.@Nullable Ticket ticket;
    /** Incremented on every request and release, so that a late grant is recognized as stale. */
    private long number;

    SlotRequest(TransferSlots slots, EventLoop loop, int appId, String requester) {
        this.loop = loop;
        this.appId = appId;
        this.slots = slots;
        this.requester = requester;
    }

    /** Requests a slot; {@code granted} gets the number of this request, on any thread. */
    void request(int priority, LongConsumer granted) {
        release();
        long request = number;
        ticket = slots.acquire(appId, requester, priority, () -> granted.accept(request));
        reviewWhileWaiting(request);
    }

    private void reviewWhileWaiting(long request) {
        TransferSlots.Ticket pending = ticket;
        if (isCurrent(request) && pending != null && !pending.isGranted()) {
            loop.schedule(REVIEW_MS, () -> {
                slots.review();
                reviewWhileWaiting(request);
            });
        }
    }

    /** Called when the download makes progress. */
    void onProgress() {
        if (ticket != null) {
            ticket.onProgress();
        }
    }

    /** Keeps the slot until the work has ended, so that threads that hang in a store remain counted. */
    void releaseAfter(CompletableFuture<?> workEnded) {
        TransferSlots.Ticket held = ticket;
        if (held != null && held.isGranted()) {
            ticket = null;
            var unused = workEnded.whenComplete((nothing, failure) -> held.release());
        }
        release();
    }

    boolean isCurrent(long request) {
        return request == number;
    }

    void release() {
        TransferSlots.Ticket held = ticket;
        ticket = null;
        number++;
        if (held != null) {
            held.release();
        }
    }

    /** The number of requests ahead of this one in the queue. */
    int ahead() {
        TransferSlots.Ticket held = ticket;
        return held == null ? 0 : held.ahead();
    }
}

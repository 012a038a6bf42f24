package dev.sluice.common.rpc.server;

import dev.sluice.common.memory.MemoryBudget;
import dev.sluice.common.rpc.codec.RequestFrame;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.RejectedExecutionException;
import org.apache.thrift.TException;
import org.jspecify.annotations.Nullable;

/**
 * Receives the frames of one connection, each only after memory for it is reserved. While the memory is not available, the connection is
 * not read, so TCP slows the sender down. Confined to the connection's network thread.
 */
final class RequestIntake {
    /** The fixed object overhead of a request in progress. */
    private static final int REQUEST_BYTES = 512;

    /** A connection's first frame up to this size never waits: a server must be able to say hello while clients wait. */
    private static final int GREETING_BYTES = 1 << 10;

    private final ChannelHandlerContext ctx;
    private final Runnable onResumed;
    private @Nullable Reservation reservation;
    private @Nullable Wait waiter;
    private @Nullable ByteBuf largeFrame;
    private boolean first = true;

    private record Reservation(MemoryBudget budget, long bytes, int frameBytes) {}

    /** Receives one complete frame and must release its reserved bytes. The buffer is valid only during the call. */
    interface Receiver {
        void receive(ByteBuf frame, MemoryBudget budget, long reservedBytes);
    }

    /** @param onResumed runs when a wait for memory has ended */
    RequestIntake(ChannelHandlerContext ctx, Runnable onResumed) {
        this.ctx = ctx;
        this.onResumed = onResumed;
    }

    boolean isWaitingForMemory() {
        return waiter != null;
    }

    /** True if memory is reserved for a frame whose remaining bytes the sender has yet to send. */
    boolean isWaitingForSender() {
        return reservation != null && waiter == null;
    }

    /** Passes on the next frame if it is complete and may be decoded. Throws if the input is malformed. */
    void read(ByteBuf in, int frameBytesMax, MemoryBudget budget, Receiver receiver) throws TException {
        if (reservation == null) {
            reserve(RequestFrame.length(in, frameBytesMax), budget);
        }
        Reservation reserved = reservation;
        if (reserved == null || waiter != null || !isComplete(in, reserved.frameBytes())) {
            return;
        }
        // Decoding can use far more memory than was reserved, so wait until the budget is no longer overdrawn.
        if (!isGreeting(reserved.frameBytes()) && reserved.budget().isOverdrawn() && !await(reserved.budget(), 0)) {
            return;
        }
        ByteBuf large = largeFrame;
        reservation = null;
        largeFrame = null;
        first = false;
        try {
            receiver.receive(
                    large == null ? in.readSlice(reserved.frameBytes()) : large, reserved.budget(), reserved.bytes());
        } finally {
            if (large != null) {
                large.release();
            }
        }
    }

    /** Releases everything. */
    void close() {
        Reservation reserved = reservation;
        Wait waiting = waiter;
        if (reserved != null) {
            long neverGranted = waiting != null && reserved.budget().cancel(waiting) ? waiting.bytes : 0;
            reserved.budget().release(reserved.bytes() - neverGranted);
        }
        if (largeFrame != null) {
            largeFrame.release();
        }
        reservation = null;
        waiter = null;
        largeFrame = null;
    }

    private void reserve(int frameBytes, MemoryBudget budget) {
        if (frameBytes < 0) {
            return;
        }
        // Twice the frame: first the frame and the decoded request, then the request and the rows made from it.
        long bytes = Math.min(2L * frameBytes + REQUEST_BYTES, budget.reservationMax());
        reservation = new Reservation(budget, bytes, frameBytes);
        if (isGreeting(frameBytes)) {
            budget.charge(bytes);
        } else {
            await(budget, bytes);
        }
    }

    private boolean isGreeting(int frameBytes) {
        return first && frameBytes <= GREETING_BYTES;
    }

    /** True if the bytes were available at once. */
    private boolean await(MemoryBudget budget, long bytes) {
        Wait wait = new Wait(bytes);
        boolean reserved = budget.reserveOrWait(bytes, wait);
        waiter = reserved ? null : wait;
        return reserved;
    }

    /**
     * A large frame gets a buffer of its own, so that the connection's input buffer stays small. It grows with the bytes that arrive:
     * the announced length may be garbage.
     */
    private boolean isComplete(ByteBuf in, int frameBytes) {
        ByteBuf large = largeFrame;
        if (large == null) {
            if (in.readableBytes() >= frameBytes || frameBytes <= MemoryBudget.SMALL_BYTES) {
                return in.readableBytes() >= frameBytes;
            }
            large = ctx.alloc().ioBuffer(0, frameBytes);
            largeFrame = large;
        }
        int arrived = Math.min(in.readableBytes(), frameBytes - large.readableBytes());
        if (arrived > large.writableBytes()) {
            large.capacity((int) Math.min(frameBytes, 4L * (large.readableBytes() + arrived)));
        }
        large.writeBytes(in, arrived);
        return large.readableBytes() == frameBytes;
    }

    private final class Wait implements Runnable {
        private final long bytes;

        private Wait(long bytes) {
            this.bytes = bytes;
        }

        /** May be called on any thread. */
        @Override
        public void run() {
            try {
                ctx.executor().execute(() -> {
                    waiter = null;
                    onResumed.run();
                });
            } catch (RejectedExecutionException e) {
                // The network threads have stopped, and have closed this connection.
            }
        }
    }
}

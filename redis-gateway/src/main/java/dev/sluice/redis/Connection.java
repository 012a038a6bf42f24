package dev.sluice.redis;

import dev.sluice.common.memory.MemoryBudget;
import dev.sluice.redis.command.Session;
import dev.sluice.redis.command.Step;
import dev.sluice.redis.resp.ProtocolException;
import dev.sluice.redis.resp.ReplyWriter;
import dev.sluice.redis.resp.RequestParser;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client connection. It parses what arrives, and runs one {@link Batch} at a time, which keeps the replies in order. It pauses while
 * commands or replies pile up. Confined to its worker's thread, unless a method says otherwise.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection, which is handled
final class Connection extends ChannelInboundHandlerAdapter implements RequestParser.Handler, Batch.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
    private static final int UNAUTHENTICATED_BYTES_MAX = 4 << 10;
    private static final int AUTHENTICATION_SECONDS = 30;

    /** A connection is closed if it waits this long for its client to read. */
    private static final int STALL_SECONDS = 60;

    /** Batches start small and grow while their results are small, so that few results are read only to be dropped. */
    private static final int FIRST_BATCH_COMMANDS = 128;

    private static final long RELEASED = -1;

    /** The bounds of one connection; see {@link GatewayOptions}. */
    record Limits(int pipelineCommands, long requestBytes, long replyBytes) {}

    private record Pending(Step step, long bytes) {}

    private final Channel channel;
    private final Worker worker;
    private final Connections connections;
    private final Limits limits;
    private final Session session;
    private final RequestParser parser = new RequestParser(this);
    private final ReplyWriter writer;
    private final Queue<Pending> pending = new ArrayDeque<>();

    /** The memory that {@link #connections} counts for this connection. */
    private final AtomicLong charge = new AtomicLong();

    private volatile long progressNanos = System.nanoTime();
    private @Nullable Batch running;
    private @Nullable ScheduledFuture<?> watchdog;
    private int batchCommands = FIRST_BATCH_COMMANDS;
    private long pendingBytes;
    private long unsentBytes;
    private boolean wasAuthenticated;
    private boolean isAdvancing;

    /** Whether further input is ignored, and the connection closes after its last reply. */
    private boolean isEnding;

    Connection(Channel channel, Worker worker, Connections connections, Limits limits, Session session) {
        this.channel = channel;
        this.worker = worker;
        this.connections = connections;
        this.limits = limits;
        this.session = session;
        this.writer = new ReplyWriter(worker.output, this::send);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        watchdog = worker.loop.scheduleWithFixedDelay(
                this::watch, AUTHENTICATION_SECONDS, AUTHENTICATION_SECONDS, TimeUnit.SECONDS);
        if (connections.admit(this)) {
            noteAuthentication();
        } else {
            endWith("ERR max number of clients reached");
            advance();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        connections.remove(this);
        pending.clear();
        if (watchdog != null) {
            watchdog.cancel(false);
        }
        if (running != null) {
            running.keepAtMost(0);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            while (in.isReadable() && !isEnding) {
                int length = Math.min(in.readableBytes(), worker.input.length);
                in.readBytes(worker.input, 0, length);
                parser.parse(worker.input, length);
            }
        } catch (ProtocolException e) {
            worker.metrics.protocolErrors.increment();
            endWith("ERR Protocol error: " + e.getMessage()
                    + (session.isAuthenticated() ? "" : " before authentication"));
        } finally {
            in.release();
        }
        settle();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        advance();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            finish();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause.getCause() instanceof IOException) {
            // A TLS error may quote what the client sent in plaintext, such as its password.
            LOG.debug("Lost {}: {}", this, cause.getClass().getName());
        } else {
            LOG.error("Closing {} after an unexpected failure", this, cause);
        }
        channel.close();
    }

    @Override
    public long requestBytesMax() {
        return session.isAuthenticated() ? limits.requestBytes() : UNAUTHENTICATED_BYTES_MAX;
    }

    @Override
    public boolean onRequest(byte[][] arguments, long bytes) {
        worker.metrics.commands.increment();
        long queuedBefore = session.queuedBytes();
        Step step = session.accept(arguments, bytes);
        // The commands of a transaction count for the session until EXEC takes them over.
        enqueue(step, bytes + queuedBefore - session.queuedBytes());
        noteAuthentication();
        isEnding = session.hasQuit();
        return !isEnding;
    }

    @Override
    public void onGrown() {
        settle();
    }

    @Override
    public void onDone() {
        try {
            answer(Objects.requireNonNull(running));
            advance();
        } catch (RuntimeException e) {
            channel.pipeline().fireExceptionCaught(e);
        }
    }

    /** Answers the commands that have arrived, and then closes the connection. Thread-safe. */
    ChannelFuture finish() {
        worker.execute(() -> {
            isEnding = true;
            advance();
        });
        return channel.closeFuture();
    }

    /** Closes the connection at once. Thread-safe. */
    void abort() {
        // Bypasses TLS, which would wait for the client to read.
        worker.execute(() -> {
            ChannelHandlerContext first = channel.pipeline().firstContext();
            if (first != null) {
                first.close();
            }
        });
    }

    /** Returns the memory that is counted for this connection, and counts none from now on. Thread-safe. */
    long releaseCharge() {
        return Math.max(0, charge.getAndSet(RELEASED));
    }

    /** The memory of this connection, weighted by the seconds since its client last received anything. Thread-safe. */
    double burden(long nowNanos) {
        long bytes = charge.get();
        return bytes <= MemoryBudget.SMALL_BYTES ? bytes : bytes * (1 + Math.max(0, nowNanos - progressNanos) / 1e9);
    }

    @Override
    public String toString() {
        return "the connection from " + channel.remoteAddress();
    }

    private void noteAuthentication() {
        if (!wasAuthenticated && session.isAuthenticated()) {
            wasAuthenticated = true;
            connections.onAuthenticated(this);
        }
    }

    private void enqueue(Step step, long bytes) {
        pending.add(new Pending(step, bytes));
        pendingBytes += bytes;
    }

    private void endWith(String error) {
        enqueue(Step.failing(error), 0);
        isEnding = true;
    }

    /** Runs batches until one must wait. */
    private void advance() {
        if (isAdvancing || !isOpen()) {
            return;
        }
        isAdvancing = true;
        do {
            while (canStart()) {
                startBatch();
            }
            channel.flush();
        } while (canStart());
        isAdvancing = false;
        settle();
        if (isEnding && pending.isEmpty() && unsentBytes == 0) {
            channel.close();
        }
    }

    private boolean isOpen() {
        return channel.isActive() && charge.get() != RELEASED;
    }

    private boolean canStart() {
        return running == null && !pending.isEmpty() && !hasBacklog() && isOpen();
    }

    /** Many clients send a whole pipeline before they read, so the backlog may be large while memory is plentiful. */
    private boolean hasBacklog() {
        if (!session.isAuthenticated()) {
            return unsentBytes > UNAUTHENTICATED_BYTES_MAX;
        }
        return unsentBytes > MemoryBudget.SMALL_BYTES
                && (unsentBytes >= limits.replyBytes() || connections.isMemoryTight());
    }

    private void startBatch() {
        Batch batch = new Batch(worker, this, limits.replyBytes(), batchCommands == 0);
        for (Pending next : pending) {
            batch.add(next.step());
            if (batch.size() >= batchCommands || batch.isFull()) {
                break;
            }
        }
        running = batch;
        progressNanos = unsentBytes == 0 ? System.nanoTime() : progressNanos;
        if (!batch.start()) {
            answer(batch);
        }
    }

    private void answer(Batch batch) {
        boolean isSmall = batch.bytes() <= Batch.BYTES_MAX / 8;
        int answered = isOpen() ? batch.write(writer) : 0;
        running = null;
        writer.drain();
        for (int i = 0; i < answered && !pending.isEmpty(); i++) {
            pendingBytes -= pending.remove().bytes();
        }
        if (answered < batch.size()) {
            batchCommands = answered;
        } else if (answered >= batchCommands) {
            batchCommands = Math.min(limits.pipelineCommands(), isSmall ? 8 * answered : answered);
        }
    }

    private boolean send(byte[] chunk, int length) {
        if (!isOpen()) {
            return false;
        }
        unsentBytes += length;
        worker.metrics.replyBytes.add(length);
        channel.write(channel.alloc().ioBuffer(length).writeBytes(chunk, 0, length))
                .addListener(written -> {
                    unsentBytes -= length;
                    progressNanos = System.nanoTime();
                    if (!written.isSuccess()) {
                        abort();
                    } else if (running == null) {
                        advance();
                    } else {
                        settle();
                    }
                });
        settle();
        return true;
    }

    /** Reports the memory that this connection holds, and pauses or resumes reading. */
    private void settle() {
        long held = parser.heldBytes()
                + session.queuedBytes()
                + pendingBytes
                + unsentBytes
                + (running == null ? 0 : running.bytes());
        long before = charge.get();
        if (before != RELEASED && before != held && charge.compareAndSet(before, held)) {
            connections.charge(held - before);
        }
        long pendingBytesMax = connections.isMemoryTight() ? UNAUTHENTICATED_BYTES_MAX : requestBytesMax();
        boolean hasRoom = pending.size() < limits.pipelineCommands() && pendingBytes < pendingBytesMax;
        if (channel.config().isAutoRead() != hasRoom) {
            channel.config().setAutoRead(hasRoom);
        }
    }

    private void watch() {
        boolean isStalled = (hasBacklog() || isEnding)
                && unsentBytes > 0
                && System.nanoTime() - progressNanos > TimeUnit.SECONDS.toNanos(STALL_SECONDS);
        if (isStalled) {
            LOG.info("Closing {}: it has not read its replies for {} s", this, STALL_SECONDS);
        }
        if (isStalled || !wasAuthenticated) {
            abort();
        }
    }
}

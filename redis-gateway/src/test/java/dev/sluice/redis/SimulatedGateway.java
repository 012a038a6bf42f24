package dev.sluice.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.SharedRoutes;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.VirtualTimeClients;
import dev.sluice.common.metrics.Metrics;
import dev.sluice.common.time.EventLoop;
import dev.sluice.redis.command.Commands;
import dev.sluice.redis.command.Cursors;
import dev.sluice.redis.command.KeyCount;
import dev.sluice.redis.command.Keyspace;
import dev.sluice.redis.command.Passwords;
import dev.sluice.redis.command.ServerStats;
import dev.sluice.redis.command.Session;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** Real connections and a real client between simulated Redis clients and a {@link FakeTable}, in virtual time. */
final class SimulatedGateway implements EventLoop, AutoCloseable {
    static final int TIMEOUT_MS = GatewayOptions.TIMEOUT_MS.defaultValue().intValue();
    private static final int STEP_MS = 5;
    private static final int CHUNK_BYTES = 64 << 10;

    private final NavigableSet<Task> tasks =
            new TreeSet<>(Comparator.comparingLong(Task::atMs).thenComparingLong(Task::number));
    private final Metrics metrics = new Metrics();
    private final Connections connections = new Connections(1000, metrics);
    private final List<Client> clients = new ArrayList<>();
    private final Worker worker;
    private long nowMs;
    private long lastTask;

    final FakeTable table = new FakeTable(this);
    final List<String> warnings = new ArrayList<>();
    final FlowControl flow;

    private record Task(long atMs, long number, Runnable work) {}

    private record Write(ByteBuf bytes, ChannelPromise promise) {}

    SimulatedGateway(FlowControl.Limits limits, long bytesMax) {
        this(limits, bytesMax, false);
    }

    SimulatedGateway(FlowControl.Limits limits, long bytesMax, boolean allowsWrites) {
        this(
                limits,
                bytesMax,
                allowsWrites,
                GatewayOptions.WRITE_TIMEOUT_MS.defaultValue().intValue());
    }

    SimulatedGateway(FlowControl.Limits limits, long bytesMax, boolean allowsWrites, int writeTimeoutMs) {
        this(limits, bytesMax, allowsWrites, writeTimeoutMs, 0);
    }

    SimulatedGateway(
            FlowControl.Limits limits, long bytesMax, boolean allowsWrites, int writeTimeoutMs, int hedgeDelayMs) {
        flow = new FlowControl(limits, bytesMax, this);
        SluiceClient client =
                VirtualTimeClients.create(FakeTable.META, table, RedisGateway.clientOptions(TIMEOUT_MS), this);
        Keyspace keyspace = new Keyspace(client, new SharedRoutes(client), "", hedgeDelayMs);
        Commands commands = allowsWrites
                ? Commands.withWrites(keyspace, new Cursors(), new KeyCount(this), this, () -> {})
                : new Commands(keyspace, new Cursors(), new KeyCount(this), this);
        worker = new Worker(
                this,
                keyspace,
                commands,
                new GatewayMetrics(metrics, new ServerStats(GatewayOptions.SLOW_COMMAND_MS.defaultValue(), this)),
                new ResendWarning(warnings::add),
                TIMEOUT_MS,
                writeTimeoutMs);
    }

    long timersWithin(long delayMs) {
        return tasks.stream().filter(task -> task.atMs() <= nowMs + delayMs).count();
    }

    /** Connects a client that sends these inline commands, and only then reads. */
    Client connect(String commands) {
        Client client = new Client(commands);
        clients.add(client);
        return client;
    }

    /** Fails if the memory exceeds its limit, or if the condition is not met within ten virtual minutes. */
    void runUntil(BooleanSupplier condition) {
        for (long endMs = nowMs + 600_000; !condition.getAsBoolean(); ) {
            assertThat(nowMs).as("the time while a connection hangs").isLessThan(endMs);
            clients.forEach(Client::step);
            long untilMs = nowMs + STEP_MS;
            while (!tasks.isEmpty() && tasks.first().atMs() <= untilMs) {
                Task next = tasks.first();
                tasks.remove(next);
                nowMs = next.atMs();
                next.work().run();
            }
            nowMs = untilMs;
            assertThat(flow.bytes()).isBetween(0L, flow.bytesMax());
            assertThat(clients.stream().mapToLong(client -> client.unreadBytes).sum())
                    .isLessThanOrEqualTo(flow.bytes());
        }
    }

    @Override
    public void execute(Runnable task) {
        schedule(0, task);
    }

    @Override
    public Timer schedule(long delayMs, Runnable work) {
        Task task = new Task(nowMs + Math.max(0, delayMs), ++lastTask, work);
        tasks.add(task);
        return () -> tasks.remove(task);
    }

    @Override
    public boolean inLoop() {
        return true;
    }

    @Override
    public long nowMs() {
        return nowMs;
    }

    @Override
    public long wallMs() {
        return nowMs;
    }

    @Override
    public void close() {
        clients.forEach(Client::disconnect);
        runUntil(() -> connections.count() == 0);
        metrics.close();
        assertThat(flow.bytes()).isZero();
    }

    /** A Redis client, and a socket without buffers. */
    final class Client extends ChannelOutboundHandlerAdapter {
        private final EmbeddedChannel channel = new EmbeddedChannel();
        private final Queue<Write> unread = new ArrayDeque<>();
        private final StringBuilder line = new StringBuilder();
        private ByteBuf unsent;
        private long unreadBytes;
        private int contentLeft;
        private boolean isDead;
        private long resetMs = Long.MAX_VALUE;

        /** The first line of each reply and of each element. */
        final List<String> replies = new ArrayList<>();

        int readBytesPerStep = 1 << 20;
        boolean readsWhileSending;

        private Client(String commands) {
            unsent = Unpooled.wrappedBuffer(commands.getBytes(UTF_8));
            Session session = new Session(
                    worker.commands,
                    worker.metrics.stats,
                    Passwords.NONE,
                    1,
                    flow.limits().requestBytes(),
                    () -> {});
            channel.pipeline().addLast(this, new Connection(channel, worker, connections, flow, session));
            channel.pipeline().fireChannelActive();
        }

        /** Replaces what is left to send. */
        void send(String commands) {
            unsent = Unpooled.wrappedBuffer(commands.getBytes(UTF_8));
        }

        boolean isOpen() {
            return channel.isOpen();
        }

        /** Closes the connection as most clients do. Unlike {@link #disconnect}, it looks as if the client still reads. */
        void shutDownOutput() {
            channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }

        /** Ends like a killed process, whose socket answers the next data with a reset. Only later writes fail. */
        void die() {
            isDead = true;
            shutDownOutput();
        }

        boolean hasSentAll() {
            return !unsent.isReadable();
        }

        void disconnect() {
            channel.close().syncUninterruptibly();
        }

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            if (nowMs >= resetMs) {
                ((ByteBuf) message).release();
                promise.tryFailure(new ClosedChannelException());
                return;
            }
            resetMs = isDead ? nowMs + 1 : resetMs;
            unread.add(new Write((ByteBuf) message, promise));
            unreadBytes += ((ByteBuf) message).readableBytes();
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            unreadBytes = 0;
            while (!unread.isEmpty()) {
                Write lost = unread.remove();
                lost.bytes().release();
                lost.promise().tryFailure(new ClosedChannelException());
            }
        }

        private void step() {
            if (isOpen() && unsent.isReadable() && channel.config().isAutoRead()) {
                channel.writeInbound(unsent.readRetainedSlice(Math.min(CHUNK_BYTES, unsent.readableBytes())));
            }
            int budget = readsWhileSending || !unsent.isReadable() ? readBytesPerStep : 0;
            while (budget > 0 && !unread.isEmpty()) {
                Write next = unread.element();
                int length = Math.min(budget, next.bytes().readableBytes());
                read(next.bytes().readSlice(length));
                budget -= length;
                unreadBytes -= length;
                if (!next.bytes().isReadable()) {
                    unread.remove().bytes().release();
                    next.promise().trySuccess();
                }
            }
            channel.runPendingTasks();
            channel.checkException();
        }

        private void read(ByteBuf in) {
            while (in.isReadable()) {
                if (contentLeft > 0) {
                    int skipped = Math.min(contentLeft, in.readableBytes());
                    in.skipBytes(skipped);
                    contentLeft -= skipped;
                } else if (line.append((char) in.readByte()).charAt(line.length() - 1) == '\n') {
                    String reply = line.toString().strip();
                    line.setLength(0);
                    replies.add(reply);
                    contentLeft = reply.startsWith("$") ? Integer.parseInt(reply.substring(1)) + 2 : 0;
                }
            }
        }
    }
}

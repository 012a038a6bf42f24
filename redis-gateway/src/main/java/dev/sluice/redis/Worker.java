package dev.sluice.redis;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.EntityQuery;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.common.HostPort;
import dev.sluice.common.config.Config;
import dev.sluice.common.rpc.RpcLimits;
import dev.sluice.common.rpc.client.NettyRpcClient;
import dev.sluice.common.rpc.transport.RpcIo;
import dev.sluice.common.security.Tls;
import dev.sluice.redis.command.Commands;
import dev.sluice.redis.command.Cursors;
import dev.sluice.redis.command.Keyspace;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One network thread, with its own client of the cluster, so that a command stays on one thread. The reads that its connections ask for in
 * one turn of the event loop become one batch read per app.
 */
final class Worker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);
    private static final int BUFFER_BYTES = 64 << 10;

    /** Scratch space, which a connection uses only during one call. */
    final byte[] input = new byte[BUFFER_BYTES];

    final byte[] output = new byte[BUFFER_BYTES];
    final RpcIo io = RpcIo.start("redis-gateway", 1);
    final EventLoop loop = io.group().next();
    final SluiceClient client;
    final Commands commands;
    final GatewayMetrics metrics;

    private List<Batch.EntitySlot> collected = new ArrayList<>();
    private volatile long lastReadNanos;

    Worker(Config config, List<HostPort> metaServers, @Nullable Tls tls, Cursors cursors, GatewayMetrics metrics) {
        int timeoutMs = config.get(GatewayOptions.TIMEOUT_MS).intValue();
        this.metrics = metrics;
        this.client = new SluiceClient(
                metaServers,
                new NettyRpcClient(io, null, RpcLimits.DEFAULT, tls),
                ClientOptions.DEFAULTS.withTimeoutMs(timeoutMs).withAdminTimeoutMs(timeoutMs));
        int hedgeDelayMs = config.get(GatewayOptions.HEDGE_DELAY_MS).intValue();
        this.commands = new Commands(new Keyspace(client, config.get(GatewayOptions.APP), hedgeDelayMs), cursors);
    }

    /** Reads the entities together with those of other connections. */
    void readSoon(List<Batch.EntitySlot> slots) {
        if (collected.isEmpty()) {
            loop.execute(() -> {
                List<Batch.EntitySlot> all = collected;
                collected = new ArrayList<>();
                read(all);
            });
        }
        collected.addAll(slots);
    }

    void read(List<Batch.EntitySlot> slots) {
        Map<Table, List<Batch.EntitySlot>> byTable = new HashMap<>();
        // Consecutive commands mostly read the same table.
        for (int from = 0, to = 0; from < slots.size(); from = to) {
            Table table = slots.get(from).table;
            while (to < slots.size() && slots.get(to).table.equals(table)) {
                to++;
            }
            byTable.computeIfAbsent(table, any -> new ArrayList<>()).addAll(slots.subList(from, to));
        }
        byTable.forEach(this::readTable);
    }

    private void readTable(Table table, List<Batch.EntitySlot> slots) {
        List<EntityQuery> queries = new ArrayList<>(slots.size());
        for (Batch.EntitySlot slot : slots) {
            queries.add(slot.query);
        }
        metrics.batchReads.increment();
        table.forEachEntity(queries, (outcome, position) -> {
            if (loop.inEventLoop()) {
                slots.get(position).complete(outcome);
            } else {
                execute(() -> slots.get(position).complete(outcome));
            }
        });
    }

    /** Runs the task on this thread, unless the gateway has stopped. */
    void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a result that arrived after the shutdown", e);
        }
    }

    void onRead(long nowNanos) {
        lastReadNanos = nowNanos;
    }

    boolean hasReadWithin(Duration time) {
        return lastReadNanos != 0 && System.nanoTime() - lastReadNanos < time.toNanos();
    }

    @Override
    public void close() {
        client.close();
        io.close();
    }
}

package dev.sluice.benchmarks.large;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/** A job that sends a pipeline of reads on each of many connections, and then closes them as a killed process does. */
final class KilledJob {
    static final int PIPELINES = 2_000;
    static final int READS = 100;
    private static final int WARM_UP_PIPELINES = 1_000;
    private static final int TIMEOUT_MS = 60_000;

    private final LargeCluster cluster;
    private final RealisticTable data;
    private final int port;
    private final SplittableRandom random = new SplittableRandom(5);

    /** Starts the cluster's gateway, and warms it up. */
    KilledJob(LargeCluster cluster, RealisticTable data) throws IOException, StoppedException {
        this.cluster = cluster;
        this.data = data;
        this.port = cluster.startGateway();
        try (Jedis client = new Jedis("127.0.0.1", port, TIMEOUT_MS)) {
            for (int i = 0; i < WARM_UP_PIPELINES; i++) {
                try (Pipeline pipeline = client.pipelined()) {
                    randomKeys().forEach(pipeline::hgetAll);
                }
                Selection.ALL.read(client, data, random.nextInt(data.count()));
            }
        }
    }

    /** Returns the CPU seconds of the replica server, from the first pipeline until it is idle again. */
    double run() throws IOException, StoppedException {
        List<Socket> connections = new ArrayList<>();
        List<byte[]> pipelines = new ArrayList<>();
        double before;
        try {
            for (int i = 0; i < PIPELINES; i++) {
                connections.add(new Socket(InetAddress.getLoopbackAddress(), port));
                pipelines.add(("HGETALL " + String.join("\r\nHGETALL ", randomKeys()) + "\r\n").getBytes(US_ASCII));
            }
            before = cpuWhenIdle();
            for (int i = 0; i < PIPELINES; i++) {
                connections.get(i).getOutputStream().write(pipelines.get(i));
            }
        } finally {
            for (Socket connection : connections) {
                connection.close();
            }
        }
        return cpuWhenIdle() - before;
    }

    private double cpuWhenIdle() throws StoppedException {
        return cluster.cpuWhenIdle().replicaServers() - cluster.replicaCompilerSeconds();
    }

    private List<String> randomKeys() {
        byte[] prefix = (Entities.APP + ":").getBytes(US_ASCII);
        return random.ints(READS, 0, data.count())
                .mapToObj(entity -> new String(data.key(prefix, entity), US_ASCII))
                .toList();
    }
}

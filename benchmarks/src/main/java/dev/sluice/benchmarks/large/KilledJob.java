package dev.sluice.benchmarks.large;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.serving.Entities;
import dev.sluice.benchmarks.tls.ProductionSettings;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import javax.net.ssl.SSLSocketFactory;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/** A job that sends a pipeline of reads on each of many TLS connections, and then closes them as a killed process does. */
final class KilledJob {
    static final int PIPELINES = 2_000;
    static final int READS = 100;
    private static final int WARM_UP_PIPELINES = 300;
    private static final int TIMEOUT_MS = 60_000;
    private static final String OK = "+OK\r\n";

    private static final int POLL_MS = 500;
    private static final int WAIT_MS_MAX = 600_000;

    /** The gateway may open a few files of its own. */
    private static final int OTHER_FILES = 5;

    private final Workbench bench;
    private final LargeCluster cluster;
    private final RealisticTable data;
    private final int port;
    private final SplittableRandom random = new SplittableRandom(5);

    /** Starts the cluster's gateway, and warms it up. */
    KilledJob(Workbench bench, LargeCluster cluster, RealisticTable data) throws IOException, StoppedException {
        this.bench = bench;
        this.cluster = cluster;
        this.data = data;
        this.port = cluster.startGateway();
        try (Jedis client = new Jedis("127.0.0.1", port, ProductionSettings.REDIS_CLIENT)) {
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
        List<Socket> secured = new ArrayList<>();
        SSLSocketFactory tls = socketFactory();
        List<byte[]> pipelines = new ArrayList<>();
        long idleFiles = cluster.gatewayFiles();
        double before;
        try {
            for (int i = 0; i < PIPELINES; i++) {
                bench.stop().throwIfStopped();
                connections.add(new Socket(InetAddress.getLoopbackAddress(), port));
                secured.add(authenticate(tls, connections.get(i)));
                pipelines.add(("HGETALL " + String.join("\r\nHGETALL ", randomKeys()) + "\r\n").getBytes(US_ASCII));
            }
            before = cpuWhenIdle();
            for (int i = 0; i < PIPELINES; i++) {
                secured.get(i).getOutputStream().write(pipelines.get(i));
            }
        } finally {
            // A killed process sends no close_notify.
            for (Socket connection : connections) {
                connection.close();
            }
        }
        // On a busy machine, the server looks idle while the gateway still has pipelines.
        awaitGatewayFiles(idleFiles + OTHER_FILES);
        return cpuWhenIdle() - before;
    }

    private static SSLSocketFactory socketFactory() throws IOException {
        try {
            return ProductionSettings.REDIS_CLIENT
                    .getSslOptions()
                    .createSslContext()
                    .getSocketFactory();
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot create a TLS client: " + e, e);
        }
    }

    private Socket authenticate(SSLSocketFactory tls, Socket connection) throws IOException {
        connection.setTcpNoDelay(true);
        connection.setSoTimeout(TIMEOUT_MS);
        Socket secured = tls.createSocket(connection, "127.0.0.1", port, false);
        secured.getOutputStream()
                .write(("AUTH " + ProductionSettings.REDIS_CLIENT.getPassword() + "\r\n").getBytes(US_ASCII));
        String reply = new String(secured.getInputStream().readNBytes(OK.length()), US_ASCII);
        if (!reply.equals(OK)) {
            throw new IOException("the gateway's reply to AUTH starts with '" + reply + "', expected +OK");
        }
        return secured;
    }

    private void awaitGatewayFiles(long filesMax) throws IOException, StoppedException {
        for (long waitedMs = 0; cluster.gatewayFiles() > filesMax; waitedMs += POLL_MS) {
            if (waitedMs > WAIT_MS_MAX) {
                throw new IOException("the gateway did not close the job's connections within " + WAIT_MS_MAX + " ms");
            }
            bench.stop().sleep(POLL_MS);
        }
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

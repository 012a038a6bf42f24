package dev.sluice.benchmarks.serving;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.dist.Sluice;
import dev.sluice.dist.onebox.FreePorts;
import dev.sluice.dist.onebox.OneboxProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import redis.clients.jedis.Jedis;

/** Starts Sluice's processes as a user would. */
public final class Launcher {
    /** As the launcher starts a server. */
    public static final List<String> SERVER_OPTIONS = List.of(
            "-Xms1g",
            "-Xmx1g",
            "-XX:-UseSerialGC",
            "-XX:+UseG1GC",
            "-XX:MaxTenuringThreshold=2",
            "-XX:G1HeapRegionSize=8m",
            "-XX:+UseTransparentHugePages",
            "-Dio.netty.leakDetection.level=disabled");

    private static final int TIMEOUT_MS = 60_000;

    private Launcher() {}

    /** Uses bin/sluice if it started this process, because it tunes the JVM for a load. */
    public static List<String> command() {
        String home = System.getProperty("sluice.home");
        return home != null
                ? List.of(Path.of(home, "bin", "sluice").toAbsolutePath().toString())
                : command(OneboxProcesses.OUR_CLASSES);
    }

    static List<String> command(String classPath) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                classPath,
                Sluice.class.getName());
    }

    /** Starts a Redis gateway beside the servers. Returns its port once it answers. */
    public static int startGateway(OneboxProcesses servers, StopSignal stop) throws IOException, StoppedException {
        return startGateway(servers, stop, RedisClient::connect);
    }

    /** Starts a gateway whose port needs a special connection, such as one with TLS. */
    public static int startGateway(OneboxProcesses servers, StopSignal stop, IntFunction<Jedis> connector)
            throws IOException, StoppedException {
        int port = FreePorts.find(1).get(0).port();
        servers.startRedisGateway(port);
        for (long waitedMs = 0; !RedisServer.answers(port, connector); waitedMs += RedisServer.POLL_MS) {
            servers.requireAllRunning();
            if (waitedMs > TIMEOUT_MS) {
                throw new IOException("the Redis gateway did not start within " + TIMEOUT_MS + " ms");
            }
            stop.sleep(RedisServer.POLL_MS);
        }
        return port;
    }
}

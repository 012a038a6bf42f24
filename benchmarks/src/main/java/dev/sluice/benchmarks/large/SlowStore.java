package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.dist.onebox.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** S3Proxy behind a slow link. As in S3, each connection has a limited download rate. Uploads share one rate, which stands for the build's. */
final class SlowStore implements AutoCloseable {
    static final String ROOT = "s3://bucket/sets";

    private static final Logger LOG = LoggerFactory.getLogger(SlowStore.class);
    private static final long DOWNLOAD_NANOS_PER_BYTE = 2_000;
    private static final long UPLOAD_NANOS_PER_BYTE = DOWNLOAD_NANOS_PER_BYTE / 17;
    private static final int CHUNK_BYTES = 32 << 10;

    private final ServerSocket link = new ServerSocket(0, 200, InetAddress.getLoopbackAddress());
    private final int port = FreePorts.find(1).get(0).port();
    private final AtomicLong uploadFreeAtNanos = new AtomicLong(System.nanoTime());
    private final AtomicLong downloadedBytes = new AtomicLong();
    private final Path credentials;
    private final Process server;
    private volatile CompletableFuture<Moment> nextDownload = new CompletableFuture<>();
    private volatile Moment lastUpload = now();

    /** The bytes that had been downloaded at a time. */
    record Moment(long nanos, long bytes) {
        /** In MB/s; 0 unless the other is earlier. */
        double rateSince(Moment earlier) {
            return nanos > earlier.nanos ? 1e3 * (bytes - earlier.bytes) / (nanos - earlier.nanos) : 0;
        }
    }

    SlowStore(Path directory, StopSignal stop) throws IOException, StoppedException {
        Path data = Files.createDirectories(directory.resolve("s3/bucket")).resolve("..");
        credentials = Files.writeString(
                directory.resolve("credentials"),
                "[default]\naws_access_key_id = bench\naws_secret_access_key = bench\n");
        Path properties =
                Files.writeString(directory.resolve("s3.properties"), Output.text("""
                s3proxy.endpoint=http://127.0.0.1:%d
                s3proxy.authorization=aws-v2-or-v4
                s3proxy.identity=bench
                s3proxy.credential=bench
                jclouds.provider=filesystem-nio2
                jclouds.identity=unused
                jclouds.credential=unused
                jclouds.filesystem.basedir=%s
                """, port, data.normalize()));
        Path log = directory.resolve("s3.log");
        server = new ProcessBuilder(
                        "nice", // a real store would not share the cores of a server
                        "-n19",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-jar",
                        findJar().toString(),
                        "--properties",
                        properties.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            while (!Files.readString(log).contains("Started ")) {
                if (!server.isAlive()) {
                    throw new IOException("S3Proxy did not start: " + Files.readString(log));
                }
                stop.sleep(100);
            }
        } catch (IOException | StoppedException e) {
            close();
            throw e;
        }
        inBackground(this::accept);
    }

    private static Path findJar() throws IOException {
        Path versions = Path.of(System.getProperty("user.home"), ".m2/repository/org/gaul/s3proxy");
        try (Stream<Path> files = Files.isDirectory(versions) ? Files.walk(versions) : Stream.empty()) {
            return files.filter(file -> file.toString().endsWith("-jar-with-dependencies.jar"))
                    .findFirst()
                    .orElseThrow(() -> new IOException(
                            versions + " has no S3Proxy: run the tests of bulkload/s3, which download it"));
        }
    }

    Map<String, String> serverOptions() {
        return Map.of(
                "block_service.slow.type",
                "s3_service",
                "block_service.slow.args",
                "bucket=bucket region=us-east-1 endpoint=http://127.0.0.1:" + link.getLocalPort() + " "
                        + toolArguments());
    }

    String toolArguments() {
        return "credentials_file=" + credentials;
    }

    /** Returns when a part of a file is next downloaded. */
    CompletableFuture<Moment> nextDownload() {
        nextDownload = new CompletableFuture<>();
        return nextDownload;
    }

    Moment now() {
        return new Moment(System.nanoTime(), downloadedBytes.get());
    }

    /** When a part of a file was last uploaded. */
    Moment lastUpload() {
        return lastUpload;
    }

    private void accept() throws IOException {
        while (!link.isClosed()) {
            Socket client = link.accept();
            Socket store = new Socket(InetAddress.getLoopbackAddress(), port);
            inBackground(() -> copy(client, store, true));
            inBackground(() -> copy(store, client, false));
        }
    }

    private void copy(Socket from, Socket to, boolean isUpload) throws IOException {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            AtomicLong freeAt = isUpload ? uploadFreeAtNanos : new AtomicLong(System.nanoTime());
            byte[] chunk = new byte[CHUNK_BYTES];
            for (int bytes; (bytes = from.getInputStream().read(chunk)) > 0; ) {
                long nanos = bytes * (isUpload ? UPLOAD_NANOS_PER_BYTE : DOWNLOAD_NANOS_PER_BYTE);
                LockSupport.parkNanos(
                        freeAt.updateAndGet(at -> Math.max(at, System.nanoTime()) + nanos) - System.nanoTime());
                to.getOutputStream().write(chunk, 0, bytes);
                if (!isUpload) {
                    downloadedBytes.addAndGet(bytes);
                }
                if (bytes == CHUNK_BYTES && isUpload) {
                    lastUpload = now();
                } else if (bytes == CHUNK_BYTES) {
                    nextDownload.complete(now());
                }
            }
        }
    }

    private interface Transfer {
        void run() throws IOException;
    }

    private static void inBackground(Transfer transfer) {
        Thread thread = new Thread(
                () -> {
                    try {
                        transfer.run();
                    } catch (IOException e) {
                        LOG.debug("A connection of the slow store has ended", e);
                    }
                },
                "slow-store");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        server.destroyForcibly().onExit().join();
        link.close();
    }
}

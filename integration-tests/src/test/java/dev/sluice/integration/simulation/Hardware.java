package dev.sluice.integration.simulation;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.bulkload.transfer.DownloadOptions;
import dev.sluice.bulkload.transfer.Downloader;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.InternalRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.learn.CheckpointDownloader;
import dev.sluice.replica.load.TransferSizing;
import dev.sluice.wire.internal.LearnFileRequest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives a simulated server the rates of a large machine. One byte of a table file stands for {@link #SCALE} bytes.
 *
 * <p>Learning runs chunk by chunk at these rates. The download of a load blocks threads, which virtual time cannot interleave. Its requests
 * are therefore modeled from the server's {@link DownloadOptions}, and the real download runs in one step when they are done.
 */
final class Hardware {
    static final int SCALE = 256 << 10;
    static final double LINK_BYTES_PER_MS = 25e6 / 8;

    private static final double DISK_BYTES_PER_MS = 2e6;
    private static final double VERIFY_BYTES_PER_MS = 2e6;
    private static final double STORE_CONNECTION_BYTES_PER_MS = 90e3;
    private static final int STORE_REQUEST_MS = 30;
    private static final DownloadOptions DOWNLOADS = new TransferSizing(64, 8L << 30).downloads();

    private final Cluster cluster;
    private final Channel in = new Channel(LINK_BYTES_PER_MS);
    private final Channel out = new Channel(LINK_BYTES_PER_MS);
    private final List<Channel> disks =
            Stream.generate(() -> new Channel(DISK_BYTES_PER_MS)).limit(4).toList();
    private final Map<Integer, Channel> diskByPartition = new HashMap<>();
    private final Deque<Runnable> waitingRequests = new ArrayDeque<>();
    private int openRequests;
    private long sentBytes;
    /** The time that the current task has spent on verification. It delays the task that follows. */
    private double verifyMs;
    /** The partition directory whose manifest the current task has read. Its download is the task that follows. */
    private @Nullable String downloading;

    /** A disk, or one direction of a link. Serves requests in order. */
    private static final class Channel {
        final double bytesPerMs;
        double busyUntilMs;

        Channel(double bytesPerMs) {
            this.bytesPerMs = bytesPerMs;
        }
    }

    Hardware(Cluster cluster) {
        this.cluster = cluster;
    }

    /** What this server has sent to learners. */
    long sentBytes() {
        return sentBytes;
    }

    void onVerified(long fileSize) {
        verifyMs += fileSize * SCALE / VERIFY_BYTES_PER_MS;
    }

    Executor learningThreads(Executor process) {
        return task -> {
            after(verifyMs, () -> process.execute(task));
            verifyMs = 0;
        };
    }

    /** Delays each chunk of a learner by both disks and both links. */
    RpcClient limit(RpcClient rpc, Executor process) {
        return intercept(RpcClient.class, rpc, Set.of("call"), (proxy, method, arguments) -> {
            if (!(arguments[3] instanceof LearnFileRequest request)) {
                return method.invoke(rpc, arguments);
            }
            HostPort primary = (HostPort) arguments[0];
            Hardware source = cluster.node(primary).hardware();
            int scale = request.getName().endsWith(".sst") ? SCALE : 1;
            int partition = Wire.gpid(request.getGpid()).partitionIndex();
            request.setLength(Math.min(request.getLength(), CheckpointDownloader.CHUNK_BYTES / scale));
            long bytes = (long) request.getLength() * scale;
            source.sentBytes += bytes;
            double ms = pass(bytes, source.diskOf(partition), source.out, in, diskOf(partition));
            return rpc.call(primary, InternalRpcs.LEARN_FILE, (RequestHeader) arguments[2], request)
                    .thenApplyAsync(reply -> reply, task -> after(ms, () -> process.execute(task)));
        });
    }

    BlockStores stores() {
        BlockStore store = cluster.fileSets().store();
        return new BlockStores(List.of())
                .with(FileSets.STORE, intercept(BlockStore.class, store, Set.of("open"), (proxy, method, arguments) -> {
                    Path path = Path.of((String) arguments[0]);
                    if (!path.toString().endsWith(".sst")) {
                        downloading = String.valueOf(path.getParent());
                    }
                    return method.invoke(store, arguments);
                }));
    }

    Executor loadThreads(Executor process) {
        return task -> {
            String directory = downloading;
            downloading = null;
            if (directory == null) {
                process.execute(task);
                return;
            }
            Channel disk = diskOf(Integer.parseInt(directory.substring(directory.lastIndexOf('/') + 1)));
            Deque<Long> sizes = new ArrayDeque<>(cluster.fileSets().sizesIn(directory));
            var _ = storeRequest(0, disk)
                    .thenCompose(manifest -> CompletableFuture.allOf(Stream.generate(() -> downloadFiles(sizes, disk))
                            .limit(DOWNLOADS.filesPerReplica())
                            .toArray(CompletableFuture<?>[]::new)))
                    .thenRunAsync(task, process);
        };
    }

    /** Each file costs a request for its size, and then a sliding window of pieces. */
    private CompletableFuture<Boolean> downloadFiles(Deque<Long> sizes, Channel disk) {
        if (sizes.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        int pieceBytes = DOWNLOADS.windowBytes() / DOWNLOADS.piecesPerFile();
        Deque<CompletableFuture<Boolean>> written =
                new ArrayDeque<>(Collections.nCopies(DOWNLOADS.piecesPerFile(), storeRequest(0, disk)));
        for (long left = sizes.remove() * SCALE; left > 0; left -= pieceBytes) {
            long bytes = Math.min(left, pieceBytes);
            CompletableFuture<Boolean> previous = written.getLast();
            written.add(written.remove()
                    .thenCompose(free -> storeRequest(bytes, disk))
                    .thenCompose(read -> previous));
        }
        return written.getLast().thenCompose(done -> downloadFiles(sizes, disk));
    }

    private CompletableFuture<Boolean> storeRequest(long bytes, Channel disk) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        waitingRequests.add(() ->
                after(STORE_REQUEST_MS + Math.max(bytes / STORE_CONNECTION_BYTES_PER_MS, pass(bytes, in, disk)), () -> {
                    openRequests--;
                    done.complete(true);
                    startRequests();
                }));
        startRequests();
        return done;
    }

    private void startRequests() {
        while (openRequests < Downloader.READERS_MAX && !waitingRequests.isEmpty()) {
            openRequests++;
            waitingRequests.remove().run();
        }
    }

    /** Occupies the channels, and returns the wait for the busiest plus the time to pass through each. */
    private double pass(long bytes, Channel... channels) {
        double nowMs = (double) cluster.world().nowMs();
        double waitMs = 0;
        double passMs = 0;
        for (Channel channel : channels) {
            waitMs = Math.max(waitMs, channel.busyUntilMs - nowMs);
            passMs += bytes / channel.bytesPerMs;
            channel.busyUntilMs = Math.max(channel.busyUntilMs, nowMs) + bytes / channel.bytesPerMs;
        }
        return waitMs + passMs;
    }

    private Channel diskOf(int partition) {
        return diskByPartition.computeIfAbsent(partition, any -> disks.get(diskByPartition.size() % disks.size()));
    }

    private void after(double ms, Runnable task) {
        cluster.world().time().schedule((long) Math.ceil(ms), task);
    }

    /** Passes the named methods to the handler, and all others to the target. */
    static <T> T intercept(Class<T> type, T target, Set<String> names, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        return names.contains(method.getName())
                                ? handler.invoke(proxy, method, arguments)
                                : method.invoke(target, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}

package dev.sluice.shell.load;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.load.PrefetchHint;
import dev.sluice.client.ClientException;
import dev.sluice.client.LoadSource;
import dev.sluice.common.time.Daemons;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.bulkload.PrefetchBulkLoadRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the cluster about each finished file of a run's set, so that the replicas download it while the build continues. Hints are sent and
 * renewed in the background, and withdrawn at the end. A lost hint costs only time. Thread-safe.
 *
 * <p>A hint promises no load. The size guard runs after the build, so it may reject a set that is already downloaded. The load goes to
 * the app that has the name when the build ends, or else to a new app, so the hints for a renamed app expire.
 */
final class PrefetchHints implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PrefetchHints.class);

    /** A load downloads a smaller file faster than it takes over a prefetched one. */
    private static final long FILE_BYTES_MIN = 1 << 20;

    private static final long RENEW_MS = PrefetchHint.EXPIRY_MS / 4;

    /** If the cluster does not answer by then, the hints expire instead. */
    private static final long WITHDRAW_MS_MAX = 2_000;

    private final Consumer<PrefetchBulkLoadRequest> cluster;
    private final PrefetchBulkLoadRequest renewal;
    private final Queue<Finished> unsent = new ConcurrentLinkedQueue<>();
    private @Nullable ScheduledExecutorService sender;

    private record Finished(SstFile file, int partition) {}

    /** @param cluster sends a request, and waits for the reply */
    PrefetchHints(Consumer<PrefetchBulkLoadRequest> cluster, LoadSource set, int partitions) {
        this.cluster = cluster;
        this.renewal = new PrefetchBulkLoadRequest()
                .setAppName(set.app())
                .setPartitionCount(partitions)
                .setProvider(set.provider())
                .setRootPath(set.rootPath())
                .setClusterName(set.clusterName())
                .setIsBehind(set.mode() == LoadMode.BEHIND);
    }

    /** Must not be called after {@link #close}. */
    synchronized void onFile(SstFile file, int partition) {
        if (file.size() < FILE_BYTES_MIN) {
            return;
        }
        if (sender == null) {
            sender = Executors.newSingleThreadScheduledExecutor(Daemons.named("prefetch-hints"));
            var _ = sender.scheduleWithFixedDelay(() -> send(renewal), RENEW_MS, RENEW_MS, TimeUnit.MILLISECONDS);
        }
        unsent.add(new Finished(file, partition));
        sender.execute(this::sendFiles);
    }

    private void sendFiles() {
        Map<Integer, List<SstFile>> files = new TreeMap<>();
        Finished next;
        for (int i = 0; i < PrefetchHint.FILES_MAX && (next = unsent.poll()) != null; i++) {
            files.computeIfAbsent(next.partition, partition -> new ArrayList<>())
                    .add(next.file);
        }
        if (!files.isEmpty()) {
            PrefetchBulkLoadRequest request = renewal.deepCopy();
            files.forEach(
                    (partition, its) -> request.putToManifests(partition, ByteBuffer.wrap(new Manifest(its).toJson())));
            send(request);
        }
    }

    private void send(PrefetchBulkLoadRequest request) {
        try {
            cluster.accept(request);
        } catch (ClientException e) {
            LOG.debug("The cluster did not take a prefetch hint: {}", e.getMessage());
        }
    }

    /** Has the replicas delete what no load has taken. */
    @Override
    public synchronized void close() {
        if (sender == null) {
            return;
        }
        unsent.clear();
        sender.execute(() -> send(renewal.deepCopy().setIsWithdrawn(true)));
        sender.shutdown();
        try {
            if (!sender.awaitTermination(WITHDRAW_MS_MAX, TimeUnit.MILLISECONDS)) {
                sender.shutdownNow();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

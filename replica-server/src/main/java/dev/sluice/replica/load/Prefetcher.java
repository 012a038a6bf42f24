package dev.sluice.replica.load;

import dev.sluice.bulkload.load.LoadOrder;
import dev.sluice.bulkload.load.PrefetchHint;
import dev.sluice.bulkload.load.member.MemberLoad;
import dev.sluice.bulkload.transfer.PrefetchedFiles;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.driver.LoadTarget;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long a replica keeps a {@link Prefetch}: while its hints are renewed, and then until its load is staged or has ended. It has
 * one at a time. Confined to the replica's event loop.
 *
 * <p>A replica does not prefetch during another load. Prefetched files evict no cache, and are deleted when disk space is short. The list
 * of slots marks their download as {@code (prefetch)}.
 */
final class Prefetcher {
    private final LoadTarget target;
    private final NodeLoads node;
    private final StagedLoadStore disk;
    private @Nullable Prefetch current;
    private EventLoop.@Nullable Timer expiry;
    private boolean isLoading;
    private long prefetches;
    private CompletableFuture<?> deleted = CompletableFuture.completedFuture(true);

    Prefetcher(LoadTarget target, NodeLoads node, StagedLoadStore disk) {
        this.target = target;
        this.node = node;
        this.disk = disk;
    }

    void onHint(PrefetchHint hint) {
        // An unfinished set has no signature, and with a relay only one member may read the store.
        if (isLoading || node.publicKey().isPresent() || node.isRelayed()) {
            return;
        }
        if (!hint.files().isEmpty() && !isFor(hint.provider(), hint.partitionPath())) {
            discard();
            current = new Prefetch(target, node, disk.prefetchDirectory(++prefetches), hint);
        }
        if (current == null || !isFor(hint.provider(), hint.partitionPath())) {
            return;
        }
        if (hint.isWithdrawn() || current.bytes() > hint.bytesMax()) {
            discard();
        } else {
            current.add(hint);
            cancelExpiry();
            expiry = target.loop().schedule(PrefetchHint.EXPIRY_MS, this::discard);
        }
    }

    /** Called after each event of the replica's load. From its first order, only the load downloads, so that it can be paused. */
    void follow(MemberLoad load) {
        LoadOrder order = load.order().orElse(LoadOrder.NOTHING);
        boolean wasLoading = isLoading;
        isLoading = !order.cleansUp();
        if (current == null || !(isLoading || wasLoading)) {
            return;
        }
        if (isLoading && isFor(order.provider(), order.partitionPath()) && !load.has(order.loadId())) {
            cancelExpiry();
            var _ = current.stop();
        } else {
            discard();
        }
    }

    /** The files for the current load, once nothing writes them. */
    CompletableFuture<Optional<PrefetchedFiles>> handOver() {
        return current == null
                ? CompletableFuture.completedFuture(Optional.empty())
                : current.stop().thenApply(Optional::of);
    }

    void discard() {
        cancelExpiry();
        if (current != null) {
            deleted = CompletableFuture.allOf(deleted, current.delete());
            current = null;
        }
    }

    /** Completes once the discarded files are deleted. */
    CompletableFuture<?> deleted() {
        return deleted;
    }

    private boolean isFor(String provider, String partitionPath) {
        return current != null && current.isFor(provider, partitionPath);
    }

    private void cancelExpiry() {
        if (expiry != null) {
            expiry.cancel();
            expiry = null;
        }
    }
}

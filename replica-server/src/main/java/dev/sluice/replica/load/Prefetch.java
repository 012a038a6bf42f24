package dev.sluice.replica.load;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.bulkload.load.LoadPlan;
import dev.sluice.bulkload.load.PrefetchHint;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.GuardedStore;
import dev.sluice.bulkload.store.PartitionSource;
import dev.sluice.bulkload.transfer.Download;
import dev.sluice.bulkload.transfer.DownloadOutcome;
import dev.sluice.bulkload.transfer.PrefetchedFiles;
import dev.sluice.bulkload.transfer.Relay;
import dev.sluice.bulkload.transfer.SlotGate;
import dev.sluice.bulkload.transfer.StagedCopy;
import dev.sluice.bulkload.transfer.StoreCalls;
import dev.sluice.bulkload.verify.VerifyMode;
import dev.sluice.bulkload.verify.VerifyRequest;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.replica.driver.LoadTarget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads and verifies the hinted files of one set for a replica. In each slot, it runs a load's {@link Download} on the next few files.
 * It checks their rows without a slot. A failure only skips files: their load tries again, and reports the cause. Confined to the replica's
 * event loop.
 */
final class Prefetch {
    private static final Logger LOG = LoggerFactory.getLogger(Prefetch.class);

    /** Loads that have started go first. */
    static final int PRIORITY = LoadPlan.PRIORITY_MIN - 1;

    /** Limits the heap that hints take, at up to 5 KiB per file. The load downloads any further files. */
    private static final int FILES_MAX = 1_000;

    private final LoadTarget target;
    private final NodeLoads node;
    private final PrefetchedFiles files;
    private final StopSignal stop;
    private final SlotRequest slot;
    private final Set<SstFileName> hinted = new HashSet<>();
    private final Deque<SstFile> waiting = new ArrayDeque<>();
    private PrefetchHint latest;

    /** Resumes in the next slot. */
    private @Nullable Job yielded;

    private boolean isBusy;
    private long bytes;
    private CompletableFuture<?> downloaded = CompletableFuture.completedFuture(true);
    private CompletableFuture<?> verified = CompletableFuture.completedFuture(true);

    private record Job(PrefetchHint hint, Manifest manifest, StagedCopy copy) {}

    Prefetch(LoadTarget target, NodeLoads node, Path directory, PrefetchHint first) {
        this.latest = first.withoutFiles();
        this.target = target;
        this.node = node;
        this.files = new PrefetchedFiles(node.files(), directory);
        this.stop = files.stopSignal();
        this.slot = new SlotRequest(
                node.slots(),
                target.loop(),
                target.gpid().appId(),
                target.gpid() + "@" + target.self() + " (prefetch)");
        reservations().addCache(files);
    }

    boolean isFor(String provider, String partitionPath) {
        return latest.isFor(provider, partitionPath);
    }

    void add(PrefetchHint hint) {
        for (SstFile file : hint.files()) {
            if (file.hasChecksum()
                    && hinted.size() < FILES_MAX
                    && file.size() <= hint.bytesMax() - bytes
                    && hinted.add(file.name())) {
                bytes += file.size();
                waiting.add(file);
                latest = hint.withoutFiles();
            }
        }
        requestSlot();
    }

    /** The size of the files that it has or will download. */
    long bytes() {
        return bytes;
    }

    /** Stops downloading for good. The result completes, on any thread, once nothing writes the files. */
    CompletableFuture<PrefetchedFiles> stop() {
        stop.stop();
        waiting.clear();
        slot.releaseAfter(downloaded);
        return CompletableFuture.allOf(downloaded, verified).thenApply(nothing -> files);
    }

    /** Stops, and deletes the files in the background. */
    CompletableFuture<?> delete() {
        return stop().thenRunAsync(
                        () -> {
                            files.clear();
                            reservations().removeCache(files);
                        },
                        node::executeDelete);
    }

    private DiskSpaceReservations reservations() {
        return node.reservations(target.loadDirectory());
    }

    private void requestSlot() {
        if (isBusy || (yielded == null && waiting.isEmpty()) || stop.isStopped()) {
            return;
        }
        isBusy = true;
        StopSignal jobStop = new StopSignal();
        slot.request(PRIORITY, () -> start(yielded != null ? yielded : nextJob(), jobStop), jobStop::stop, () -> {});
    }

    private Job nextJob() {
        Manifest manifest = new Manifest(Stream.generate(waiting::remove)
                .limit(Math.min(waiting.size(), node.downloader().filesPerReplica()))
                .toList());
        return new Job(latest, manifest, files.newCopy(manifest));
    }

    private void start(Job job, StopSignal jobStop) {
        StopSignal.Registration registration = stop.onStop(jobStop::stop);
        SlotGate gate = node.paced(slot.ticket(), node.newPacer(jobStop));
        CompletableFuture<Boolean> abandoned = new CompletableFuture<>();
        downloaded = CompletableFuture.completedFuture(job)
                .thenComposeAsync(
                        next -> download(next, jobStop, gate, () -> abandoned.complete(false)), node::executeFetch)
                .applyToEither(abandoned, isComplete -> isComplete)
                .exceptionally(this::logFailure)
                .thenAccept(isComplete -> {
                    reservations().releaseBelow(files.directory());
                    registration.close();
                    target.loop().execute(() -> onDownloaded(job, isComplete, jobStop.isStopped()));
                });
    }

    private void onDownloaded(Job job, boolean isComplete, boolean isStopped) {
        yielded = isStopped && !isComplete ? job : null;
        if (isComplete && job.hint.verifiesMd5() && job.hint.verifiesRows() && !stop.isStopped()) {
            for (SstFile file : job.manifest.files()) {
                verified = verified.thenCompose(any -> verifyInTurn(job, file)).exceptionally(this::logFailure);
            }
        }
        isBusy = false;
        slot.release();
        requestSlot();
    }

    /** A stop does not wait for a worker to become free. */
    private CompletableFuture<Boolean> verifyInTurn(Job job, SstFile file) {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        StopSignal.Registration registration = stop.onStop(() -> turn.complete(false));
        CompletableFuture<Boolean> done = turn.thenApply(hasWorker -> hasWorker && verifyRows(job, file))
                .whenComplete((any, failure) -> registration.close());
        node.workers(PRIORITY).execute(() -> turn.complete(true));
        return done;
    }

    private boolean logFailure(Throwable failure) {
        LOG.error("{}: a prefetch failed", target.gpid(), failure);
        return false;
    }

    /** Runs on a pool. The result is true if all files are complete. */
    private CompletableFuture<Boolean> download(Job job, StopSignal jobStop, SlotGate gate, Runnable onAbandoned) {
        BlockStore store;
        try {
            jobStop.throwIfStopped();
            StoreCalls.Work calls =
                    node.downloader().storeCalls().begin(job.hint.partitionPath(), jobStop, onAbandoned);
            calls.requireCapacity();
            store = calls.call(() -> node.stores().require(job.hint.provider()));
            if (node.downloader().links(store)
                    || !node.downloader().hasRoom(files.directory(), job.manifest.totalBytes())) {
                return CompletableFuture.completedFuture(false);
            }
        } catch (StoppedException e) {
            return CompletableFuture.completedFuture(false);
        } catch (SourceException | IOException e) {
            logSkipped(e);
            return CompletableFuture.completedFuture(false);
        }
        job.manifest.files().forEach(file -> files.record(file, job.copy));
        Download download = node.downloader()
                .start(
                        new PartitionSource(
                                GuardedStore.confinedTo(store, job.hint.allowedSets()), job.hint.partitionPath()),
                        job.manifest,
                        Relay.NONE,
                        job.copy,
                        !job.hint.verifiesMd5(),
                        gate,
                        progress -> target.loop().execute(slot::onProgress));
        StopSignal.Registration registration = jobStop.onStop(download::stop);
        return download.outcome().thenApply(outcome -> {
            registration.close();
            node.counts().transferred(download.progress());
            if (outcome instanceof DownloadOutcome.Failed) {
                job.manifest.files().forEach(files::forgetIfIncomplete);
            }
            return outcome instanceof DownloadOutcome.Complete;
        });
    }

    /** Runs on a pool. */
    private boolean verifyRows(Job job, SstFile file) {
        VerifyRequest request = new VerifyRequest(
                new Manifest(List.of(file)),
                same -> job.copy.directory().file(same.name()),
                target.gpid().partitionIndex(),
                job.hint.partitionCount(),
                VerifyMode.FULL,
                false,
                node.clock().wallMs());
        try {
            node.verifier().verify(request, node.newPacer(stop).signal(), progress -> {});
            job.copy.onRowsVerified(file);
            return true;
        } catch (SourceException e) {
            logSkipped(e);
        } catch (StoppedException e) {
            LOG.debug("{}: stopped verifying the prefetched file {}", target.gpid(), file.name());
        }
        return false;
    }

    private void logSkipped(Exception cause) {
        LOG.info("{}: leaving files to their load: {}", target.gpid(), cause.getMessage());
    }
}

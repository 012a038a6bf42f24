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
import dev.sluice.bulkload.transfer.PrefetchedFiles.Checked;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads and verifies the hinted files of one set for a replica, one file per download slot. A failure only skips the file: its load
 * tries again, and reports the cause. Confined to the replica's event loop.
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
    private final Deque<Job> waiting = new ArrayDeque<>();
    private boolean isBusy;
    private CompletableFuture<?> ended = CompletableFuture.completedFuture(true);

    private record Job(PrefetchHint hint, SstFile file) {}

    Prefetch(LoadTarget target, NodeLoads node, Path directory) {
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

    void add(PrefetchHint hint) {
        for (SstFile file : hint.files()) {
            if (file.hasChecksum() && hinted.size() < FILES_MAX && hinted.add(file.name())) {
                waiting.add(new Job(hint.withoutFiles(), file));
            }
        }
        requestSlot();
    }

    /** Stops downloading for good. The result completes, on any thread, once nothing writes the files. */
    CompletableFuture<PrefetchedFiles> stop() {
        stop.stop();
        waiting.clear();
        slot.releaseAfter(ended);
        return ended.thenApply(nothing -> files);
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
        if (isBusy || waiting.isEmpty() || stop.isStopped()) {
            return;
        }
        isBusy = true;
        StopSignal jobStop = new StopSignal();
        slot.request(PRIORITY, () -> start(waiting.remove(), jobStop), jobStop::stop, () -> {});
    }

    private void start(Job job, StopSignal jobStop) {
        StopSignal.Registration registration = stop.onStop(jobStop::stop);
        SlotGate gate = node.paced(slot.ticket(), node.newPacer(jobStop));
        CompletableFuture<Boolean> abandoned = new CompletableFuture<>();
        ended = CompletableFuture.completedFuture(job)
                .thenComposeAsync(
                        next -> download(next, jobStop, gate, () -> abandoned.complete(false)), node::executeFetch)
                .applyToEither(abandoned, isComplete -> isComplete)
                .thenCompose(isComplete -> isComplete && job.hint.verifiesMd5() && job.hint.verifiesRows()
                        ? CompletableFuture.runAsync(() -> verifyRows(job, jobStop), node.workers(PRIORITY))
                        : CompletableFuture.completedFuture(null))
                .whenComplete((nothing, failure) -> {
                    reservations().releaseBelow(files.directory());
                    registration.close();
                    target.loop().execute(() -> onEnded(job, jobStop.isStopped() && !stop.isStopped()));
                })
                .exceptionally(failure -> {
                    LOG.error("{}: the prefetch of {} failed", target.gpid(), job.file.name(), failure);
                    return null;
                });
    }

    private void onEnded(Job job, boolean hasYielded) {
        if (hasYielded) {
            waiting.addFirst(job);
        }
        isBusy = false;
        slot.release();
        requestSlot();
    }

    /** Runs on a pool. The result is true if the file is complete. */
    private CompletableFuture<Boolean> download(Job job, StopSignal jobStop, SlotGate gate, Runnable onAbandoned) {
        SstFile file = job.file;
        BlockStore store;
        try {
            jobStop.throwIfStopped();
            StoreCalls.Work calls =
                    node.downloader().storeCalls().begin(job.hint.partitionPath(), jobStop, onAbandoned);
            calls.requireCapacity();
            store = calls.call(() -> node.stores().require(job.hint.provider()));
            if (node.downloader().links(store) || !node.downloader().hasRoom(files.directory(), file.size())) {
                return CompletableFuture.completedFuture(false);
            }
        } catch (StoppedException e) {
            return CompletableFuture.completedFuture(false);
        } catch (SourceException | IOException e) {
            logSkipped(file, e);
            return CompletableFuture.completedFuture(false);
        }
        Manifest manifest = new Manifest(List.of(file));
        StagedCopy copy = new StagedCopy(node.files(), manifest, files.directoryOf(file));
        files.record(file, Checked.NOTHING);
        Download download = node.downloader()
                .start(
                        new PartitionSource(
                                GuardedStore.confinedTo(store, job.hint.allowedSets()), job.hint.partitionPath()),
                        manifest,
                        Relay.NONE,
                        copy,
                        !job.hint.verifiesMd5(),
                        gate,
                        progress -> target.loop().execute(slot::onProgress));
        StopSignal.Registration registration = jobStop.onStop(download::stop);
        return download.outcome().thenApply(outcome -> {
            registration.close();
            node.counts().transferred(download.progress());
            boolean isComplete = outcome instanceof DownloadOutcome.Complete;
            if (isComplete) {
                files.record(file, copy.isMd5Verified(file) ? Checked.MD5 : Checked.CRC32C);
            } else if (outcome instanceof DownloadOutcome.Failed) {
                files.forget(file);
            }
            return isComplete;
        });
    }

    /** Runs on a pool. */
    private void verifyRows(Job job, StopSignal jobStop) {
        VerifyRequest request = new VerifyRequest(
                new Manifest(List.of(job.file)),
                file -> files.directoryOf(file).file(file.name()),
                target.gpid().partitionIndex(),
                job.hint.partitionCount(),
                VerifyMode.FULL,
                false,
                node.clock().wallMs());
        try {
            node.verifier().verify(request, node.newPacer(jobStop).signal(), progress -> slot.onProgress());
            files.record(job.file, Checked.ROWS);
        } catch (SourceException e) {
            logSkipped(job.file, e);
        } catch (StoppedException e) {
            LOG.debug("{}: stopped verifying the prefetched file {}", target.gpid(), job.file.name());
        }
    }

    private void logSkipped(SstFile file, Exception cause) {
        LOG.info("{}: leaving {} to its load: {}", target.gpid(), file.name(), cause.getMessage());
    }
}

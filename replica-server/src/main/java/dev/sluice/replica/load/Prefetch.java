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
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads and verifies the hinted files of one set for a replica. Like a load, it downloads several files in each slot, and
 * checks their rows without one. A failure only skips the file: its load tries again, and reports the cause. Confined to the replica's event loop.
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
    private long bytes;
    private CompletableFuture<?> downloaded = CompletableFuture.completedFuture(true);
    private CompletableFuture<?> verified = CompletableFuture.completedFuture(true);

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
            long withFile = bytes + Math.min(file.size(), Long.MAX_VALUE - bytes);
            if (file.hasChecksum()
                    && hinted.size() < FILES_MAX
                    && withFile <= hint.bytesMax()
                    && hinted.add(file.name())) {
                bytes = withFile;
                waiting.add(new Job(hint.withoutFiles(), file));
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
        if (isBusy || waiting.isEmpty() || stop.isStopped()) {
            return;
        }
        isBusy = true;
        StopSignal jobStop = new StopSignal();
        slot.request(PRIORITY, () -> start(jobStop), jobStop::stop, () -> {});
    }

    private void start(StopSignal jobStop) {
        StopSignal.Registration registration = stop.onStop(jobStop::stop);
        SlotGate gate = node.paced(slot.ticket(), node.newPacer(jobStop));
        List<Job> jobs = Stream.generate(waiting::remove)
                .limit(Math.min(waiting.size(), node.downloader().filesPerReplica()))
                .toList();
        long allBytes = jobs.stream().mapToLong(job -> job.file.size()).sum();
        List<CompletableFuture<Boolean>> downloads = new ArrayList<>();
        for (Job job : jobs) {
            CompletableFuture<Boolean> abandoned = new CompletableFuture<>();
            downloads.add(CompletableFuture.completedFuture(job)
                    .thenComposeAsync(
                            next -> download(next, allBytes, jobStop, gate, () -> abandoned.complete(false)),
                            node::executeFetch)
                    .applyToEither(abandoned, isComplete -> isComplete)
                    .exceptionally(failure -> logFailure(job, failure)));
        }
        downloaded = CompletableFuture.allOf(downloads.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    reservations().releaseBelow(files.directory());
                    registration.close();
                    target.loop().execute(() -> onDownloaded(jobs, downloads, jobStop.isStopped()));
                });
    }

    private void onDownloaded(List<Job> jobs, List<CompletableFuture<Boolean>> downloads, boolean hasYielded) {
        for (int i = 0; i < jobs.size() && !stop.isStopped(); i++) {
            Job job = jobs.get(i);
            boolean isComplete = downloads.get(i).join();
            if (!isComplete && hasYielded) {
                waiting.addFirst(job);
            } else if (isComplete && job.hint.verifiesMd5() && job.hint.verifiesRows()) {
                verified = verified.thenCompose(any -> verifyInTurn(job))
                        .exceptionally(failure -> logFailure(job, failure));
            }
        }
        isBusy = false;
        slot.release();
        requestSlot();
    }

    /** A stop does not wait for a worker to become free. */
    private CompletableFuture<Boolean> verifyInTurn(Job job) {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        StopSignal.Registration registration = stop.onStop(() -> turn.complete(false));
        CompletableFuture<Boolean> done = turn.thenApply(hasWorker -> hasWorker && verifyRows(job))
                .whenComplete((any, failure) -> registration.close());
        node.workers(PRIORITY).execute(() -> turn.complete(true));
        return done;
    }

    private boolean logFailure(Job job, Throwable failure) {
        LOG.error("{}: the prefetch of {} failed", target.gpid(), job.file.name(), failure);
        return false;
    }

    /** Runs on a pool. The result is true if the file is complete. */
    private CompletableFuture<Boolean> download(
            Job job, long slotBytes, StopSignal jobStop, SlotGate gate, Runnable onAbandoned) {
        SstFile file = job.file;
        BlockStore store;
        try {
            jobStop.throwIfStopped();
            StoreCalls.Work calls =
                    node.downloader().storeCalls().begin(job.hint.partitionPath(), jobStop, onAbandoned);
            calls.requireCapacity();
            store = calls.call(() -> node.stores().require(job.hint.provider()));
            if (node.downloader().links(store) || !node.downloader().hasRoom(files.directory(), slotBytes)) {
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
    private boolean verifyRows(Job job) {
        VerifyRequest request = new VerifyRequest(
                new Manifest(List.of(job.file)),
                file -> files.directoryOf(file).file(file.name()),
                target.gpid().partitionIndex(),
                job.hint.partitionCount(),
                VerifyMode.FULL,
                false,
                node.clock().wallMs());
        try {
            node.verifier().verify(request, node.newPacer(stop).signal(), progress -> {});
            files.record(job.file, Checked.ROWS);
            return true;
        } catch (SourceException e) {
            logSkipped(job.file, e);
        } catch (StoppedException e) {
            LOG.debug("{}: stopped verifying the prefetched file {}", target.gpid(), job.file.name());
        }
        return false;
    }

    private void logSkipped(SstFile file, Exception cause) {
        LOG.info("{}: leaving {} to its load: {}", target.gpid(), file.name(), cause.getMessage());
    }
}

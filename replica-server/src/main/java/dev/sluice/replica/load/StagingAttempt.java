package dev.sluice.replica.load;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SetSignature;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.bulkload.load.FileTotals;
import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.LoadOrder;
import dev.sluice.bulkload.load.member.StagingRules;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.ExpectedFiles;
import dev.sluice.bulkload.store.PartitionSource;
import dev.sluice.bulkload.store.RetryingStore;
import dev.sluice.bulkload.store.StorePolicy;
import dev.sluice.bulkload.transfer.Download;
import dev.sluice.bulkload.transfer.DownloadOutcome;
import dev.sluice.bulkload.transfer.DownloadProgress;
import dev.sluice.bulkload.transfer.PrefetchedFiles;
import dev.sluice.bulkload.transfer.Relay;
import dev.sluice.bulkload.transfer.SlotGate;
import dev.sluice.bulkload.transfer.StagedCopy;
import dev.sluice.bulkload.transfer.StagingDirectory;
import dev.sluice.bulkload.transfer.StoreCalls;
import dev.sluice.bulkload.verify.VerifyMode;
import dev.sluice.bulkload.verify.VerifyRequest;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.replica.throttle.CpuBudget;
import dev.sluice.replica.throttle.Pacer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt of a replica to download or verify a load. It ends with exactly one call of {@code onDone}, {@code onFailed} or {@code
 * onStopped}.
 */
final class StagingAttempt {
    private static final Logger LOG = LoggerFactory.getLogger(StagingAttempt.class);

    static final String BEFORE_STAGED = "load.before-staged";
    static final String STAGED = "load.staged";

    private final NodeLoads node;
    private final Gpid gpid;
    private final String where;
    private final LoadOrder order;
    private final StagingRules rules;
    private final StagedLoadStore disk;
    private final Listener listener;
    private final BehindCheck engine;
    private final Relay relay;
    private final StopSignal stop = new StopSignal();
    private final Pacer pacer;
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private final AtomicBoolean isEnding = new AtomicBoolean();
    /** Moves a queued verification ahead of other loads. Confined to the replica's event loop. */
    private Runnable overtake = () -> {};

    private volatile boolean begun;
    private volatile @Nullable SourceException abortedBy;
    private volatile Supplier<Optional<String>> retriedError = Optional::empty;

    /** Receives progress and the result, on any thread. */
    interface Listener {
        void onManifest(FileTotals totals);

        void onProgress(DownloadProgress progress);

        void onDone();

        void onFailed(LoadError error, boolean ofNode);

        void onStopped();
    }

    /** Calls {@link dev.sluice.replica.engine.EngineStaging#findBehindConflict}. */
    interface BehindCheck {
        Optional<String> findBehindConflict(List<Path> stagedFiles);
    }

    StagingAttempt(
            NodeLoads node,
            Gpid gpid,
            HostPort self,
            boolean hasQuota,
            LoadOrder order,
            StagedLoadStore disk,
            Listener listener,
            BehindCheck engine,
            Relay relay) {
        this.node = node;
        this.gpid = gpid;
        this.where = gpid + " on " + self;
        this.order = order;
        this.rules = new StagingRules(order, node.publicKey().isPresent(), node.repackAboveFiles(), hasQuota);
        this.disk = disk;
        this.listener = listener;
        this.engine = engine;
        this.relay = relay;
        this.pacer = node.newPacer(stop);
    }

    /** Leaves the CPU budget, because clients or redundancy now wait for the files. */
    void onAwaited() {
        if (!pacer.isExempt()) {
            pacer.exempt();
            overtake.run();
        }
    }

    boolean lacksCpu() {
        return !pacer.isExempt() && node.throttle().cpu().isThrottled(CpuBudget.Work.LOAD);
    }

    void stop() {
        stop.stop();
    }

    /** The store error that keeps the download from making progress. */
    Optional<String> findRetriedError() {
        return retriedError.get();
    }

    /** Stops the work, and reports it as failed. */
    void abort(SourceException cause) {
        abortedBy = cause;
        stop.stop();
    }

    private void endStopped() {
        SourceException cause = abortedBy;
        if (cause == null) {
            end(listener::onStopped);
        } else {
            fail(cause);
        }
    }

    /** Completes once the work has stopped and the listener has received the result. */
    CompletableFuture<?> ended() {
        return ended;
    }

    private void end(Runnable notification) {
        if (isEnding.getAndSet(true)) {
            return; // an abandoned store call has returned
        }
        try {
            if (begun) {
                node.onWorkEnded();
            }
            notification.run();
        } finally {
            ended.complete(null);
        }
    }

    /** Starts the download once the prefetched files are released, or at a stop, which must not wait for them. */
    void startFetch(CompletableFuture<Optional<PrefetchedFiles>> prefetched, SlotGate slot) {
        CompletableFuture<Optional<PrefetchedFiles>> released = prefetched.copy();
        StopSignal.Registration registration = stop.onStop(() -> released.complete(Optional.empty()));
        var _ = released.thenAccept(files -> {
            registration.close();
            startFetch(files, slot);
        });
    }

    private void startFetch(Optional<PrefetchedFiles> prefetched, SlotGate slot) {
        start(node::executeFetch, () -> {
            stop.throwIfStopped();
            StoreCalls.Work calls = node.downloader().storeCalls().begin(order.partitionPath(), stop, this::endStopped);
            calls.requireCapacity();
            retriedError = calls::findRetriedError;
            BlockStore store = calls.call(() -> node.stores().require(order.provider()));
            PartitionSource source = new PartitionSource(
                    ExpectedFiles.onReplicaServer(store, order.allowedSets()), order.partitionPath());
            Manifest manifest = readManifest(source, calls);
            listener.onManifest(totals(manifest));
            fetch(source, manifest, prefetched, slot);
        });
    }

    void startVerify(Consumer<StagedSet> onStaged) {
        Job job = () -> {
            StagingDirectory directory = disk.staging(order.loadId());
            Optional<Manifest> manifest = directory.findManifest();
            if (manifest.isEmpty() || !manifest.get().digest().equals(order.manifestDigest())) {
                throw SourceException.ofNode(
                        directory.path().toString(),
                        new IOException(
                                "the local copy of the manifest does not match the digest recorded for the load"));
            }
            VerifyRequest request = new VerifyRequest(
                    withoutVerified(manifest.get()),
                    file -> directory.file(file.name()),
                    gpid.partitionIndex(),
                    order.partitionCount(),
                    VerifyMode.of(order.verify()),
                    rules.takesFilesBehind(manifest.get()),
                    node.clock().wallMs());
            verify(request);
            stop.throwIfStopped();
            StagedSet staged = new StagedSet(manifest.get(), filesToIngest(directory, manifest.get()));
            if (rules.isBehind()) {
                requireFitsBehind(staged.files());
            }
            if (rules.isCached(manifest.get())) {
                disk.cache()
                        .replaceWith(
                                manifest.get(),
                                directory,
                                staged.files(),
                                file -> order.hasFullChecks()
                                        || node.relayServer().areRowsVerified(gpid, order.loadId(), file));
            } else if (rules.replacesCache()) {
                disk.cache().clear();
            }
            node.faults().reached(BEFORE_STAGED);
            disk.write(order.loadId(), staged, order.hasFullChecks());
            node.faults().reached(STAGED);
            onStaged.accept(staged);
            end(listener::onDone);
        };
        Executor awaited = node.workers(LoadWorkers.AWAITED_PRIORITY);
        BooleanSupplier withdraw = start(pacer.isExempt() ? awaited : node.workers(order.priority()), job);
        overtake = () -> {
            if (withdraw.getAsBoolean()) {
                start(awaited, job);
            }
        };
    }

    /** Omits the files that passed the full checks when they were prefetched or cached. Mode behind needs the key ranges of all files. */
    private Manifest withoutVerified(Manifest manifest) {
        return rules.isBehind()
                ? manifest
                : new Manifest(manifest.files().stream()
                        .filter(file -> !node.relayServer().areRowsVerified(gpid, order.loadId(), file))
                        .toList());
    }

    /** Verifies the files. A file corrupted on the local disk is deleted, or the next attempt would not download it again. */
    private void verify(VerifyRequest request) throws SourceException, StoppedException, IOException {
        try {
            if (rules.comparesMd5ForAll()) {
                node.verifier()
                        .verifyMd5(
                                request,
                                file -> node.relayServer().isMd5Verified(gpid, order.loadId(), file),
                                pacer.signal());
            }
            node.verifier().verify(request, pacer.signal(), progress -> {});
        } catch (SourceException e) {
            if (StagingRules.isOfNode(e)) {
                node.files().delete(disk.staging(order.loadId()).file(new SstFileName(e.file())));
            }
            throw e;
        }
    }

    private List<Path> filesToIngest(StagingDirectory directory, Manifest manifest)
            throws SourceException, StoppedException, IOException {
        Optional<StagedSet> known = disk.find(order.loadId()).staged();
        if (known.isPresent() && known.get().manifest().equals(manifest)) {
            // Keep the same files: the engine may have ingested them already, and recognizes them only by inode.
            return known.get().files();
        }
        return rules.isRepacked(manifest)
                ? new Repacking(node, where + ": load " + order.loadId(), rules, disk.cache())
                        .repack(directory, manifest, pacer.signal())
                : directory.paths(manifest);
    }

    /** Checks for conflicts during staging, because a load can no longer fail once it is published. */
    private void requireFitsBehind(List<Path> files) throws SourceException {
        Optional<String> conflict = engine.findBehindConflict(files);
        if (conflict.isPresent()) {
            throw SourceException.damaged("the set", "cannot be loaded in mode behind: " + conflict.get());
        }
    }

    private void fetch(PartitionSource source, Manifest manifest, Optional<PrefetchedFiles> prefetched, SlotGate slot)
            throws StoppedException {
        stop.throwIfStopped();
        StagedCopy copy = new StagedCopy(
                node.files(),
                manifest,
                disk.staging(order.loadId()),
                rules.isCached(manifest) ? Optional.of(disk.cache()) : Optional.empty(),
                prefetched);
        node.relayServer().offer(gpid, order.loadId(), order.manifestDigest(), copy);
        // The member that checks the MD5 for the whole group does so during the download.
        boolean isMd5Later = rules.isMd5Later() && !rules.comparesMd5ForAll();
        Download download = node.downloader()
                .start(source, manifest, relay, copy, isMd5Later, node.paced(slot, pacer), listener::onProgress);
        retriedError = download::findRetriedError;
        StopSignal.Registration registration = stop.onStop(download::stop);
        var _ = download.outcome().thenAccept(outcome -> {
            registration.close();
            if (outcome instanceof DownloadOutcome.Complete complete) {
                node.counts().fetched(complete.progress());
                end(listener::onDone);
            } else if (outcome instanceof DownloadOutcome.Failed failed) {
                node.counts().fetchFailed(failed.progress());
                fail(failed.error());
            } else {
                node.counts().transferred(download.progress());
                endStopped();
            }
        });
    }

    private Manifest readManifest(PartitionSource source, StoreCalls.Work calls)
            throws SourceException, StoppedException {
        PartitionSource retrying =
                new PartitionSource(new RetryingStore(source.store(), stop, calls), source.partitionPath());
        stop.throwIfStopped();
        return calls.call(() -> {
            Manifest manifest = retrying.readManifest(order.manifestDigest()).digested();
            if (node.publicKey().isPresent()) {
                requireSigned(retrying, node.publicKey().get());
            }
            return manifest;
        });
    }

    private void requireSigned(PartitionSource source, PublicKey key) throws SourceException {
        BulkLoadInfo info = source.readInfo();
        SetSignature.requireSigned(source.infoPath(), info, key);
        if (info.partitionCount() != order.partitionCount()) {
            throw SourceException.damaged(
                    source.infoPath(),
                    "partition_count is " + info.partitionCount() + ", but the app has " + order.partitionCount());
        }
        info.requireManifest(source.manifestPath(), gpid.partitionIndex(), order.manifestDigest());
    }

    private interface Job {
        void run() throws SourceException, StoppedException, IOException;
    }

    /**
     * Queues the job. A stop does not wait for its turn, and a failure to start a thread is handled like a failure of the job.
     *
     * @return withdraws the job, and tells whether it was still queued
     */
    private BooleanSupplier start(Executor threads, Job job) {
        AtomicBoolean isQueued = new AtomicBoolean(true);
        BooleanSupplier dequeue = () -> isQueued.getAndSet(false) && !isEnding.get();
        var _ = stop.onStop(() -> {
            if (dequeue.getAsBoolean()) {
                endStopped();
            }
        });
        run(() -> threads.execute(() -> {
            if (dequeue.getAsBoolean()) {
                node.onWorkStarted(order.loadId());
                begun = true;
                run(job);
            }
        }));
        return dequeue;
    }

    private void run(Job job) {
        try {
            job.run();
        } catch (StoppedException e) {
            endStopped();
        } catch (SourceException e) {
            fail(e);
        } catch (IOException e) {
            fail(SourceException.ofNode(disk.staging(order.loadId()).path().toString(), e));
        } catch (RuntimeException | Error e) {
            LOG.error("{}: staging of load {} failed", gpid, order.loadId(), e);
            fail(SourceException.ofNode(disk.staging(order.loadId()).path().toString(), e));
        }
    }

    private void fail(SourceException e) {
        LOG.warn("{}: load {}: {}", where, order.loadId(), e.getMessage());
        LoadError error = new LoadError(e.code(), StorePolicy.hintOfLoad(e), StorePolicy.kindOf(e));
        end(() -> listener.onFailed(error, StagingRules.isOfNode(e)));
    }

    static FileTotals totals(Manifest manifest) {
        return new FileTotals(manifest.digest(), manifest.files().size(), manifest.totalBytes());
    }
}

package dev.sluice.replica.epoch;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.InternalRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.Backoff;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineSize;
import dev.sluice.replica.engine.ReadableRows;
import dev.sluice.replica.engine.StoredFile;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.replica.rpc.Replies;
import dev.sluice.replica.storage.CorruptionReportingEngine;
import dev.sluice.replica.storage.EngineSlot;
import dev.sluice.wire.internal.EpochRowsRequest;
import dev.sluice.wire.internal.KeptEpochReport;
import dev.sluice.wire.internal.KeptEpochState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, writes, verifies and deletes one replica's copy of one epoch, in small sequential steps. Confined to the replica's loop.
 *
 * <p>The rows of an epoch are the same on every member, so a copy that loses its source continues from another.
 */
final class EpochCopy {
    private static final Logger LOG = LoggerFactory.getLogger(EpochCopy.class);
    private static final int TIMEOUT_MS = 10_000;
    private static final long BUSY_MS = 100;
    private static final Backoff AFTER_FAILURE = new Backoff(1_000, 300_000);
    private static final Backoff WITHOUT_SOURCE = new Backoff(200, 5_000);
    /** Rounds over all sources after which the failure is reported. Members are often briefly unavailable. */
    private static final int ROUNDS_UNTIL_REPORTED = 5;
    /** Rounds after which a partial copy is deleted to free its disk space. */
    private static final int ROUNDS_UNTIL_DELETED = 30;

    private enum Phase {
        /** Looks for a complete copy on the disk. */
        OPENING,
        COPYING,
        STORED,
        /** The copy on disk is unusable, or its epoch is no longer kept. */
        DELETING,
        GONE
    }

    private final StoredEpochServices services;
    private final Gpid gpid;
    private final long epoch;
    private final EventLoop loop;
    private final Executor maintenance;
    private final EngineSlot slot;
    private final Supplier<List<HostPort>> peers;
    private final Runnable onReportChanged;
    private final CopyEngine disk;
    /** Sources that have failed in this round; this server's address represents the local snapshot. */
    private final Set<HostPort> failedSources = new HashSet<>();

    private final Deque<StoredFile> unverified = new ArrayDeque<>();
    private Phase phase = Phase.OPENING;
    private volatile @Nullable CorruptionReportingEngine stored;
    /** The first key that the copy lacks; null before its engine is created. */
    private byte @Nullable [] nextKey;

    private boolean isKept = true;
    private boolean wasLookedFor;
    private boolean wasCorrupt;
    private boolean needsVerification;
    /** A task, a request or a timer is pending. */
    private boolean isBusy;

    private boolean closed;
    private volatile CompletableFuture<Boolean> running = CompletableFuture.completedFuture(true);
    private long notBeforeMs;
    private long unthrottledBytes;
    private int failures;
    private int roundsWithoutSource;
    private String sourceFailure = "";
    private @Nullable String problem;

    /** @param peers the members that may be asked for rows */
    EpochCopy(
            StoredEpochServices services,
            Gpid gpid,
            long epoch,
            Path path,
            EventLoop loop,
            EngineSlot slot,
            Supplier<List<HostPort>> peers,
            Runnable onReportChanged) {
        this.services = services;
        this.gpid = gpid;
        this.epoch = epoch;
        this.loop = loop;
        this.maintenance = services.storage().maintenance(path);
        this.slot = slot;
        this.peers = peers;
        this.onReportChanged = onReportChanged;
        this.disk = new CopyEngine(services.storage(), path, epoch);
        this.notBeforeMs = loop.nowMs();
    }

    /** The rows of the complete copy; null if there is none. Any thread. */
    @Nullable
    ReadableRows rows() {
        return stored;
    }

    /** True once a copy that is no longer kept has been deleted. */
    boolean isGone() {
        return phase == Phase.GONE && !isKept;
    }

    /** Returns the copy's state; empty if the epoch is not kept, or it is not yet known whether it is readable here. */
    Optional<KeptEpochReport> report() {
        boolean isInMemory = slot.epochs().find(epoch) != null;
        if (!isKept || !(wasLookedFor || isInMemory)) {
            return Optional.empty();
        }
        KeptEpochState state =
                stored != null ? KeptEpochState.STORED : isInMemory ? KeptEpochState.IN_MEMORY : KeptEpochState.MISSING;
        return Optional.of(new KeptEpochReport(epoch, state).setProblem(problem));
    }

    void setKept(boolean kept) {
        if (kept != isKept) {
            isKept = kept;
            notBeforeMs = loop.nowMs();
        }
    }

    /** Schedules a throttled checksum verification of all files of the copy. */
    void verify() {
        needsVerification = true;
    }

    /** Starts the next step, unless one is pending. */
    void advance() {
        if (isBusy || closed || loop.nowMs() < notBeforeMs) {
            return;
        }
        if (!isKept && phase != Phase.GONE) {
            enter(Phase.DELETING);
        }
        switch (phase) {
            case OPENING -> open();
            case COPYING -> throttled(this::readBatch);
            case STORED -> throttled(this::verifyNextFile);
            case DELETING -> delete();
            case GONE -> phase = isKept ? Phase.OPENING : Phase.GONE;
        }
    }

    /** Prevents further steps. The future completes when the pending step has finished. */
    CompletableFuture<?> close() {
        closed = true;
        stored = null;
        return running;
    }

    /** Closes the engine, once the future of {@link #close} has completed. Blocks. */
    void release() throws InterruptedException {
        if (!disk.release(gpid)) {
            LOG.warn("{}: the copy of epoch {} is still being read", gpid, epoch);
        }
    }

    private void enter(Phase next) {
        phase = next;
        stored = null;
        nextKey = null;
        unverified.clear();
    }

    private void open() {
        inBackground(
                () -> {
                    Engine found = disk.open();
                    return () -> {
                        wasLookedFor = true;
                        needsVerification = found != null;
                        if (found == null) {
                            enter(Phase.COPYING);
                        } else {
                            onStored(found);
                        }
                    };
                },
                failure -> {
                    wasLookedFor = true;
                    // The failure may be transient, so the files stay until another source has answered.
                    onFailure(failure, isDamage(failure) ? Phase.DELETING : Phase.COPYING);
                });
    }

    private void delete() {
        inBackground(
                () -> {
                    disk.delete();
                    return () -> enter(isKept ? Phase.COPYING : Phase.GONE);
                },
                failure -> {
                    LOG.warn("{}: cannot delete the copy of epoch {} yet: {}", gpid, epoch, failure.getMessage());
                    notBeforeMs = loop.nowMs() + WITHOUT_SOURCE.maxMs();
                });
    }

    private void readBatch() {
        byte[] fromKey = nextKey == null ? new byte[0] : nextKey;
        ReadableRows snapshot = slot.epochs().find(epoch);
        if (snapshot != null && !failedSources.contains(services.self())) {
            inBackground(
                    () -> {
                        List<RowChange> batch = EpochRows.read(snapshot, fromKey);
                        return () -> writeBatch(batch);
                    },
                    failure -> onSourceFailed(services.self(), failure));
            return;
        }
        peers.get().stream()
                .filter(peer -> !failedSources.contains(peer))
                .findFirst()
                .ifPresentOrElse(peer -> fetchBatch(peer, fromKey), this::onNoSource);
    }

    private void fetchBatch(HostPort peer, byte[] fromKey) {
        isBusy = true;
        EpochRowsRequest request =
                new EpochRowsRequest().setGpid(Wire.gpid(gpid)).setEpoch(epoch).setFromKey(fromKey);
        RequestHeader header = RequestHeader.toPartition(gpid, TIMEOUT_MS, 0);
        Replies.handleOnLoop(
                services.rpc().call(peer, InternalRpcs.EPOCH_ROWS, header, request),
                loop,
                (reply, lost) -> resume(() -> {
                    if (reply == null) {
                        onSourceFailed(peer, Objects.requireNonNull(lost));
                        return;
                    }
                    try {
                        writeBatch(EpochRows.of(request, reply));
                    } catch (IOException e) {
                        onSourceFailed(peer, e);
                    }
                }));
    }

    private void onSourceFailed(HostPort source, Throwable failure) {
        failedSources.add(source);
        sourceFailure = " (" + source + ": " + failure.getMessage() + ")";
    }

    private void onNoSource() {
        failedSources.clear();
        roundsWithoutSource = Math.min(roundsWithoutSource + 1, ROUNDS_UNTIL_DELETED);
        notBeforeMs = loop.nowMs() + WITHOUT_SOURCE.delayMs(roundsWithoutSource);
        if (roundsWithoutSource == ROUNDS_UNTIL_REPORTED) {
            problem = "no replica can provide the epoch's rows" + sourceFailure;
            LOG.warn("{}: cannot copy epoch {}: {}", gpid, epoch, problem);
        }
        if (nextKey == null) {
            phase = Phase.OPENING; // a copy that could not be opened may be readable by now
        } else if (roundsWithoutSource == ROUNDS_UNTIL_DELETED) {
            enter(Phase.DELETING);
        }
    }

    private void writeBatch(List<RowChange> batch) {
        roundsWithoutSource = 0;
        boolean isFirst = nextKey == null;
        Engine current = slot.isVacant() ? null : slot.engine();
        long bytes = batch.stream().mapToLong(EpochRows::bytesOf).sum();
        unthrottledBytes += bytes;
        inBackground(
                () -> {
                    if (isFirst) {
                        // The replica's present size is the best estimate of its size at the epoch.
                        EngineSize size = current == null
                                ? EngineSize.UNKNOWN
                                : current.reader().size();
                        disk.create(size.tableBytes() + size.memtableBytes());
                    }
                    if (batch.isEmpty()) {
                        Engine finished = disk.finish();
                        return () -> onStored(finished);
                    }
                    disk.append(batch, bytes);
                    byte[] last = batch.get(batch.size() - 1).key();
                    return () -> {
                        nextKey = Arrays.copyOf(last, last.length + 1);
                        problem = null;
                    };
                },
                failure -> {
                    if (failure instanceof EngineException e && e.kind() == EngineException.Kind.BUSY) {
                        notBeforeMs = loop.nowMs() + BUSY_MS;
                    } else {
                        onFailure(failure, Phase.DELETING);
                        delete(); // before the backoff, because the disk may be short of space
                    }
                });
    }

    private void onStored(Engine engine) {
        LOG.info("{}: epoch {} is stored on disk", gpid, epoch);
        enter(Phase.STORED);
        stored = watch(engine);
        failedSources.clear();
        failures = 0;
        roundsWithoutSource = 0;
        problem = null;
        if (wasCorrupt) {
            wasCorrupt = false;
            services.storage().corruptions().onEpochCopyRepaired();
        }
    }

    private CorruptionReportingEngine watch(Engine engine) {
        CorruptionReportingEngine[] watched = new CorruptionReportingEngine[1];
        watched[0] = new CorruptionReportingEngine(
                engine,
                failure -> loop.execute(() -> {
                    if (!closed && watched[0].equals(stored)) {
                        onFailure(failure, isDamage(failure) ? Phase.DELETING : Phase.OPENING);
                        onReportChanged.run();
                    }
                }));
        return watched[0];
    }

    private void verifyNextFile() {
        CorruptionReportingEngine engine = Objects.requireNonNull(stored);
        StoredFile file = unverified.pollFirst();
        if (file == null && !needsVerification) {
            return;
        }
        needsVerification &= file != null;
        unthrottledBytes += file == null ? 0 : file.bytes();
        inBackground(
                () -> {
                    if (file == null) {
                        List<StoredFile> files = engine.storedFiles();
                        return () -> unverified.addAll(files);
                    }
                    engine.verify(file.path());
                    return () -> {};
                },
                failure -> {
                    // The watched engine reports damage by itself.
                    LOG.warn("{}: cannot verify the copy of epoch {}: {}", gpid, epoch, failure.getMessage());
                    needsVerification = true;
                    unverified.clear();
                    notBeforeMs = loop.nowMs() + AFTER_FAILURE.delayMs(++failures);
                });
    }

    private void onFailure(Exception failure, Phase next) {
        if (isDamage(failure)) {
            LOG.error("{}: the copy of epoch {} is corrupt and will be rebuilt: {}", gpid, epoch, failure.getMessage());
            wasCorrupt = true;
            services.storage().corruptions().onEpochCopyFound();
        } else {
            LOG.warn("{}: the copy of epoch {} has failed: {}", gpid, epoch, failure.getMessage());
        }
        problem = String.valueOf(failure.getMessage());
        notBeforeMs = loop.nowMs() + AFTER_FAILURE.delayMs(++failures);
        enter(next);
    }

    private static boolean isDamage(Exception failure) {
        return failure instanceof EngineException e && e.kind() == EngineException.Kind.DAMAGE;
    }

    /** Runs the step once the bytes of the steps before it have passed the throttle. */
    private void throttled(Runnable step) {
        long waitMs = unthrottledBytes == 0
                ? 0
                : services.throttle().applyAsLong((int) Math.min(Integer.MAX_VALUE, unthrottledBytes));
        if (waitMs == 0) {
            unthrottledBytes = 0;
            step.run();
        } else {
            isBusy = true;
            loop.schedule(waitMs, () -> resume(() -> {}));
        }
    }

    /** Blocking work that returns a continuation to run on the event loop. */
    private interface DiskWork {
        Runnable run() throws IOException;
    }

    private void inBackground(DiskWork work, Consumer<Exception> onFailure) {
        isBusy = true;
        CompletableFuture<Boolean> completion = new CompletableFuture<>();
        running = completion;
        maintenance.execute(() -> {
            try {
                Runnable then = work.run();
                loop.execute(() -> resume(then));
            } catch (IOException | RuntimeException e) {
                loop.execute(() -> resume(() -> onFailure.accept(e)));
            } finally {
                completion.complete(true);
            }
        });
    }

    private void resume(Runnable then) {
        isBusy = false;
        if (!closed) {
            then.run();
            onReportChanged.run();
            advance();
        }
    }
}

package dev.sluice.replica.learn;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.InternalRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.Backoff;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.learn.CheckpointDownloader.Fetched;
import dev.sluice.replica.learn.CheckpointDownloader.Offer;
import dev.sluice.replica.learn.DownloadDirectory.Part;
import dev.sluice.wire.internal.LearnEndRequest;
import dev.sluice.wire.internal.LearnFile;
import dev.sluice.wire.internal.LearnFileReply;
import dev.sluice.wire.internal.LearnFileRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One checkpoint download. A few lanes each fetch one file at a time, chunk by chunk, so a partial file has no holes. */
final class CheckpointDownload {
    /** Overlaps the disks, the network and verification. More chunks in flight would delay the requests that share the connection. */
    static final int FILES_AT_ONCE = 3;

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointDownload.class);
    private static final int TRIES_MAX = 5;
    private static final Backoff BACKOFF = new Backoff(100, 800);
    /** Doubles with each retry of a chunk, so that a slow link still makes progress. */
    private static final int TIMEOUT_MS = 5_000;
    /** The primary deletes an idle checkpoint, and a learner that is throttled or verifies its own files sends no requests. */
    private static final long KEEP_ALIVE_MS = 60_000;

    private static final long THROTTLE_WAIT_MS_MAX = 50;

    private final CheckpointDownloader downloader;
    private final Offer offer;
    private final DownloadDirectory directory;
    private final LongConsumer onProgress;
    private final StopSignal stop;
    private final Queue<Part> remaining = new ConcurrentLinkedQueue<>();
    private final AtomicInteger lanes = new AtomicInteger(1);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong bytesKept = new AtomicLong();
    private final CompletableFuture<Fetched> done = new CompletableFuture<>();

    /** How long the latest chunk took. The next one gets at least twice that time. */
    private volatile long lastChunkMs;

    CheckpointDownload(
            CheckpointDownloader downloader,
            Offer offer,
            DownloadDirectory directory,
            LongConsumer onProgress,
            StopSignal stop) {
        this.downloader = downloader;
        this.offer = offer;
        this.directory = directory;
        this.onProgress = onProgress;
        this.stop = stop;
    }

    CompletableFuture<Fetched> start() {
        keepAlive();
        step(() -> {
            remaining.addAll(directory.prepare(offer.files()));
            if (directory.sharedBytes() > 0) {
                onProgress.accept(directory.sharedBytes());
            }
            lanes.set(FILES_AT_ONCE);
            for (int i = 0; i < FILES_AT_ONCE; i++) {
                step(this::nextFile);
            }
        });
        return done;
    }

    private void keepAlive() {
        EventLoop.Timer timer = downloader.timer().schedule(KEEP_ALIVE_MS, () -> {
            if (!done.isDone() && !stop.isStopped()) {
                var _ = request(offer.files().get(0), 0, 1, TIMEOUT_MS);
                keepAlive();
            }
        });
        var _ = done.whenComplete((fetched, failed) -> timer.cancel());
    }

    private CompletableFuture<LearnFileReply> request(LearnFile file, long offset, int length, int timeoutMs) {
        return downloader
                .rpc()
                .call(
                        offer.primary(),
                        InternalRpcs.LEARN_FILE,
                        RequestHeader.toPartition(offer.gpid(), timeoutMs, 0),
                        new LearnFileRequest(
                                Wire.gpid(offer.gpid()), offer.checkpointId(), file.getName(), offset, length));
    }

    private void nextFile() throws IOException {
        Part part = remaining.poll();
        if (part == null) {
            endLane();
        } else {
            new FileTransfer(part, directory.resume(part)).advance();
        }
    }

    /** A step of a lane. Unless it throws, it arranges the lane's next step or ends the lane. */
    private interface Work {
        void run() throws IOException;
    }

    private void step(Work work) {
        downloader.disk().execute(() -> {
            try {
                if (stop.isStopped() || failure.get() != null) {
                    throw new IOException("the download was canceled");
                }
                work.run();
            } catch (IOException | RuntimeException e) {
                failure.compareAndSet(null, e);
                endLane();
            }
        });
    }

    private void endLane() {
        if (lanes.decrementAndGet() > 0) {
            return;
        }
        directory.releaseSpace();
        Throwable failed = failure.get();
        if (failed != null) {
            done.completeExceptionally(failed);
            return;
        }
        try {
            directory.finish();
            var _ = downloader
                    .rpc()
                    .call(
                            offer.primary(),
                            InternalRpcs.LEARN_END,
                            RequestHeader.toPartition(offer.gpid(), TIMEOUT_MS, 0),
                            new LearnEndRequest(Wire.gpid(offer.gpid()), offer.checkpointId()));
            done.complete(new Fetched(bytes.get(), bytesKept.get()));
        } catch (IOException | RuntimeException e) {
            done.completeExceptionally(e);
        }
    }

    /** Downloads the rest of one file, and verifies it. */
    private final class FileTransfer {
        private final Part part;
        private final LearnFile wanted;
        private final long kept;
        private long offset;
        private int failures;

        FileTransfer(Part part, long kept) {
            this.part = part;
            this.wanted = part.wanted();
            this.kept = kept;
            this.offset = kept;
        }

        void advance() throws IOException {
            if (offset >= wanted.getSize()) {
                complete();
                return;
            }
            int length = (int) Math.min(CheckpointDownloader.CHUNK_BYTES, wanted.getSize() - offset);
            long waitMs = downloader.throttle().applyAsLong(length);
            if (waitMs > 0) {
                advanceAfter(Math.min(waitMs, THROTTLE_WAIT_MS_MAX));
                return;
            }
            long askedAtMs = downloader.timer().nowMs();
            int timeoutMs = (int) Math.max(TIMEOUT_MS << failures, 2 * lastChunkMs);
            CompletableFuture<LearnFileReply> answered =
                    request(wanted, offset, length, timeoutMs).copy();
            StopSignal.Registration registration = stop.onStop(() -> answered.cancel(false));
            var _ = answered.whenComplete((reply, lost) -> {
                registration.close();
                if (reply != null) {
                    lastChunkMs = downloader.timer().nowMs() - askedAtMs;
                }
                step(() -> onChunk(length, reply, lost));
            });
        }

        private void advanceAfter(long ms) {
            downloader.timer().schedule(ms, () -> step(this::advance));
        }

        private void onChunk(int length, @Nullable LearnFileReply reply, @Nullable Throwable lost) throws IOException {
            if (reply == null) {
                retry(String.valueOf(Objects.requireNonNull(lost).getMessage()));
                return;
            }
            ErrorCode error = Wire.error(reply.getErr());
            byte[] content = reply.getContent();
            if (error == ErrorCode.ERR_FILE_OPERATION_FAILED) {
                throw suspect("the primary cannot read it at offset " + offset);
            } else if (!error.isOk()) {
                retry("the primary returned " + error);
            } else if (content.length == 0
                    || content.length > length
                    || FileChecksum.of(content) != reply.getCrc32c()) {
                retry("a chunk of " + content.length + " bytes is corrupt");
            } else {
                failures = 0;
                directory.write(part, ByteBuffer.wrap(content), offset);
                offset += content.length;
                bytes.addAndGet(content.length);
                onProgress.accept(content.length);
                advance();
            }
        }

        private void retry(String reason) throws IOException {
            if (++failures >= TRIES_MAX) {
                throw new IOException(
                        wanted.getName() + " from " + offer.primary() + " at offset " + offset + ": " + reason);
            }
            advanceAfter(BACKOFF.delayMs(failures));
        }

        private void complete() throws IOException {
            Optional<String> fault = directory.verify(part);
            if (fault.isEmpty()) {
                bytesKept.addAndGet(kept);
                onProgress.accept(kept);
                step(CheckpointDownload.this::nextFile);
            } else if (kept > 0) {
                LOG.warn(
                        "{}: downloading {}, because the local copy is corrupt: {}",
                        offer.gpid(),
                        wanted.getName(),
                        fault.get());
                new FileTransfer(part, 0).advance();
            } else {
                throw suspect(fault.get());
            }
        }

        private IOException suspect(String reason) {
            return new CheckpointDownloader.SuspectFileException(
                    wanted.getName(), wanted.getName() + " from " + offer.primary() + ": " + reason);
        }
    }
}

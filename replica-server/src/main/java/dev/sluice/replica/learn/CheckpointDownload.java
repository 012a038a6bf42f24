package dev.sluice.replica.learn;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.rpc.InternalRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.time.Backoff;
import dev.sluice.wire.internal.LearnEndRequest;
import dev.sluice.wire.internal.LearnFile;
import dev.sluice.wire.internal.LearnFileReply;
import dev.sluice.wire.internal.LearnFileRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One checkpoint download, which fetches files and chunks sequentially on the disk's pool. The name of a partial file includes the expected
 * size and checksum, so that only an identical file is resumed.
 */
final class CheckpointDownload {
    private static final int CHUNK_BYTES = 1 << 20;
    private static final int TRIES_MAX = 5;
    private static final Backoff BACKOFF = new Backoff(100, 800);
    private static final int TIMEOUT_MS = 5_000;
    private static final String PART = ".part";

    private final CheckpointDownloader downloader;
    private final HostPort primary;
    private final Gpid gpid;
    private final long checkpointId;
    private final List<LearnFile> contents;
    private final Path into;
    private final BooleanSupplier stop;
    private final CompletableFuture<CheckpointDownloader.Fetched> done = new CompletableFuture<>();
    private int next;
    private DiskSpaceReservations.@Nullable Claim claim;
    private FileSystem.@Nullable File part;
    private long offset;
    private int failures;
    private long bytes;
    private long bytesKept;

    CheckpointDownload(
            CheckpointDownloader downloader,
            HostPort primary,
            Gpid gpid,
            long checkpointId,
            List<LearnFile> contents,
            Path into,
            BooleanSupplier stop) {
        this.downloader = downloader;
        this.primary = primary;
        this.gpid = gpid;
        this.checkpointId = checkpointId;
        this.contents = contents;
        this.into = into;
        this.stop = stop;
    }

    CompletableFuture<CheckpointDownloader.Fetched> done() {
        return done;
    }

    void begin() {
        step(() -> {
            for (LearnFile file : contents) {
                requirePlainFileName(file.getName());
            }
            downloader.files.createDirectories(into);
            deleteLeftovers();
            claim = downloader.space.reserve(into, bytesMissing());
            advance();
        });
    }

    /** Deletes the leftovers of earlier downloads that cannot be reused. */
    private void deleteLeftovers() throws IOException {
        Set<String> useful = new HashSet<>();
        for (LearnFile file : contents) {
            useful.add(file.getName());
            useful.add(partName(file));
        }
        for (String name : downloader.files.list(into)) {
            if (!useful.contains(name)) {
                downloader.files.deleteTree(into.resolve(name));
            }
        }
    }

    private long bytesMissing() throws IOException {
        long missing = 0;
        for (LearnFile file : contents) {
            Path completeFile = into.resolve(file.getName());
            Path partialFile = into.resolve(partName(file));
            if (!downloader.files.exists(completeFile)) {
                long presentBytes = downloader.files.exists(partialFile) ? downloader.files.size(partialFile) : 0;
                missing += Math.max(0, file.getSize() - presentBytes);
            }
        }
        return missing;
    }

    /** Requests the next chunk, moves to the next file, or finishes. */
    private void advance() throws IOException, InterruptedException {
        while (true) {
            if (stop.getAsBoolean()) {
                throw new InterruptedException("learning was cancelled");
            }
            if (next == contents.size()) {
                end();
                return;
            }
            LearnFile wanted = contents.get(next);
            if (part == null && isComplete(wanted)) {
                next++;
                continue;
            }
            FileSystem.File open = part == null ? openPart(wanted) : part;
            if (offset < wanted.getSize()) {
                requestChunk(wanted);
                return;
            }
            complete(wanted, open);
        }
    }

    private boolean isComplete(LearnFile wanted) throws IOException {
        Path completeFile = into.resolve(wanted.getName());
        if (!downloader.files.exists(completeFile)) {
            return false;
        }
        boolean same = downloader.files.size(completeFile) == wanted.getSize()
                && FileChecksum.of(downloader.files, completeFile) == wanted.getCrc32c();
        if (same) {
            bytesKept += wanted.getSize();
        } else {
            long present = downloader.files.size(completeFile);
            downloader.files.delete(completeFile);
            deleted(present);
        }
        return same;
    }

    private FileSystem.File openPart(LearnFile wanted) throws IOException {
        Path path = into.resolve(partName(wanted));
        FileSystem.File open =
                downloader.files.exists(path) ? downloader.files.open(path) : downloader.files.create(path);
        part = open;
        if (open.size() > wanted.getSize()) {
            open.truncate(0);
            deleted(wanted.getSize());
        }
        offset = open.size();
        bytesKept += offset;
        return open;
    }

    private void requestChunk(LearnFile wanted) throws InterruptedException {
        int length = (int) Math.min(CHUNK_BYTES, wanted.getSize() - offset);
        downloader.throttle.acquire(length);
        LearnFileRequest request =
                new LearnFileRequest(Wire.gpid(gpid), checkpointId, wanted.getName(), offset, length);
        var unused = downloader
                .rpc
                .call(primary, InternalRpcs.LEARN_FILE, RequestHeader.toPartition(gpid, TIMEOUT_MS, 0), request)
                .whenComplete((reply, lost) ->
                        downloader.disk.execute(() -> step(() -> onChunkReply(wanted, request, reply, lost))));
    }

    private void onChunkReply(
            LearnFile wanted, LearnFileRequest request, @Nullable LearnFileReply reply, @Nullable Throwable lost)
            throws IOException, InterruptedException {
        String failure = failureOf(reply, lost);
        if (reply == null || failure != null) {
            if (++failures >= TRIES_MAX) {
                throw new IOException(
                        wanted.getName() + " from " + primary + " at offset " + request.getOffset() + ": " + failure);
            }
            downloader.timer.schedule(
                    BACKOFF.delayMs(failures), () -> downloader.disk.execute(() -> step(this::advance)));
            return;
        }
        failures = 0;
        byte[] content = reply.getContent();
        FileSystem.File open = part;
        if (open != null) {
            open.write(ByteBuffer.wrap(content), offset);
            written(content.length);
            offset += content.length;
            bytes += content.length;
        }
        advance();
    }

    private static @Nullable String failureOf(@Nullable LearnFileReply reply, @Nullable Throwable lost) {
        if (reply == null) {
            return lost == null ? "no response" : String.valueOf(lost.getMessage());
        }
        ErrorCode error = Wire.error(reply.getErr());
        if (!error.isOk()) {
            return "the primary returned " + error;
        }
        byte[] content = reply.getContent();
        return content.length == 0 || FileChecksum.of(content) != reply.getCrc32c()
                ? "a chunk of " + content.length + " bytes is corrupt"
                : null;
    }

    private void complete(LearnFile wanted, FileSystem.File open) throws IOException {
        Path partialFile = into.resolve(partName(wanted));
        open.sync();
        closePart();
        long found = FileChecksum.of(downloader.files, partialFile);
        if (found != wanted.getCrc32c()) {
            downloader.files.delete(partialFile);
            throw new IOException(wanted.getName() + " from " + primary + ": expected CRC32C "
                    + Long.toHexString(wanted.getCrc32c()) + ", found " + Long.toHexString(found));
        }
        downloader.files.rename(partialFile, into.resolve(wanted.getName()));
        next++;
    }

    private void end() throws IOException {
        downloader.files.syncDirectory(into);
        var unused = downloader
                .rpc
                .call(
                        primary,
                        InternalRpcs.LEARN_END,
                        RequestHeader.toPartition(gpid, TIMEOUT_MS, 0),
                        new LearnEndRequest(Wire.gpid(gpid), checkpointId))
                .exceptionally(lost -> null);
        release();
        done.complete(new CheckpointDownloader.Fetched(bytes, bytesKept));
    }

    /** A step whose failure ends the download. */
    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    private void step(Work work) {
        try {
            work.run();
        } catch (IOException | RuntimeException e) {
            fail(e);
        } catch (InterruptedException e) {
            fail(new IOException("the download was cancelled", e));
        }
    }

    private void fail(Exception failure) {
        try {
            closePart();
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
        release();
        done.completeExceptionally(failure);
    }

    private void written(long more) {
        DiskSpaceReservations.Claim held = claim;
        if (held != null) {
            held.written(more);
        }
    }

    private void deleted(long again) {
        DiskSpaceReservations.Claim held = claim;
        if (held != null) {
            held.deleted(again);
        }
    }

    private void release() {
        DiskSpaceReservations.Claim held = claim;
        claim = null;
        if (held != null) {
            held.release();
        }
    }

    private void closePart() throws IOException {
        FileSystem.File open = part;
        part = null;
        if (open != null) {
            open.close();
        }
    }

    private static String partName(LearnFile file) {
        return file.getName() + "." + file.getSize() + "-" + Long.toHexString(file.getCrc32c()) + PART;
    }

    /** The name comes from another machine, so it must be a single path element. */
    private static void requirePlainFileName(String name) throws IOException {
        if (name.isEmpty() || name.contains("/") || name.contains("\\") || name.startsWith(".")) {
            throw new IOException("'" + name + "' is not a valid file name for a RocksDB checkpoint");
        }
    }
}

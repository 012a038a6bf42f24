package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.PartitionSource;
import dev.sluice.bulkload.store.StoreRetries;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The download of one file. Pieces are read in parallel from the store, or sequentially from the previous member of the relay chain. They
 * are written and hashed in order, so the partial file has no holes: after a restart it is hashed again and the download resumes.
 *
 * <p>Whatever may wait for the store goes through {@link StoreCalls}, so that a stop does not wait for it.
 */
final class FileDownload {
    private static final Logger LOG = LoggerFactory.getLogger(FileDownload.class);

    /** Size of one stream read. Cancellation is checked between reads. */
    private static final int READ_BYTES = 64 * 1024;

    /** When throttled, pieces are sized so that about this many are fetched per second. */
    private static final int PIECES_PER_SECOND = 8;

    /** A request for less takes longer to start than to transfer. */
    private static final int PIECE_BYTES_MIN = 512 * 1024;

    private static final int LOCAL_BUFFER_BYTES = 256 * 1024;

    /** Periodic fsyncs overlap disk writes with hashing, and keep a log fsync from waiting for a whole large file. */
    private static final int BYTES_PER_SYNC = 4 * 1024 * 1024;

    /** At most half a millisecond of work, after which the gate may delay the download. */
    private static final int STEP_BYTES = 256 * 1024;

    private static final long READER_POLL_MS = 100;
    private static final int NOT_FOUND_ATTEMPTS_MAX = 4;
    private static final int WRONG_FETCHES_MAX = 2;

    private final Downloader downloader;
    private final PartitionSource source;
    private final Relay relay;
    private final StagedCopy copy;
    private final StagingDirectory directory;
    private final SstFile file;
    private final DiskSpaceReservations.Claim claim;
    private final StopSignal stop;
    private final StoreCalls.Work calls;
    private final SlotGate slot;
    private final ProgressMeter meter;
    /** False if the manifest's CRC32C suffices on this replica, or if the manifest has no MD5. */
    private final boolean hasToMatchMd5;

    private final Path part;
    private final MessageDigest digest = md5();
    /** Covers the same bytes as the digest, plus the relayed bytes. */
    private final CRC32C crc = new CRC32C();

    private long unsyncedBytes;

    FileDownload(
            Downloader downloader,
            PartitionSource source,
            Relay relay,
            StagedCopy copy,
            SstFile file,
            DiskSpaceReservations.Claim claim,
            StopSignal stop,
            StoreCalls.Work calls,
            SlotGate slot,
            ProgressMeter meter,
            boolean isMd5Later) {
        this.downloader = downloader;
        this.source = source;
        this.relay = relay;
        this.copy = copy;
        this.directory = copy.directory();
        this.file = file;
        this.claim = claim;
        this.stop = stop;
        this.calls = calls;
        this.slot = slot;
        this.meter = meter;
        this.hasToMatchMd5 = file.hasMd5() && !(isMd5Later && file.facts().isPresent());
        this.part = directory.part(file.name());
    }

    /** Returns once the file is complete, verified and durable under its final name. */
    void fetch() throws SourceException, StoppedException, IOException {
        if (!downloader.options.linkLocalFiles() || !link()) {
            copy();
        }
    }

    /**
     * Hard-links the store's file into the directory. Returns false if linking fails or the file does not match the manifest; the fallback
     * copy then reports the cause.
     *
     * <p>A file that already has a second link is not linked. That link may belong to the engine from an earlier load, and an engine does
     * not ingest the same inode twice.
     */
    private boolean link() throws StoppedException, IOException {
        Path link = directory.link(file.name());
        downloader.files.delete(link);
        String reason = "the file does not match the manifest";
        boolean right = false;
        try {
            Optional<Path> local = calls.call(() -> source.store().localFile(source.filePath(file)));
            if (local.isEmpty()) {
                return false;
            }
            if (calls.call(() -> downloader.files.linkCount(local.get())) > 1) {
                reason = "the file already has another hard link";
            } else {
                // A link that appears late replaces no file, and is deleted with the directory.
                calls.call(() -> {
                    downloader.files.link(local.get(), link);
                    return link;
                });
                if (downloader.files.linkCount(link) > 1) {
                    meter.onStarted(file, 0);
                    right = verifyLinked(link);
                } else {
                    reason = "this file system does not report hard link counts";
                }
            }
        } catch (IOException e) {
            reason = e.toString();
        }
        if (!right) {
            LOG.info("{}: copying instead of hard-linking: {}", source.filePath(file), reason);
            downloader.files.delete(link);
            return false;
        }
        deletePart();
        downloader.files.rename(link, directory.file(file.name()));
        downloader.files.syncDirectory(directory.path());
        claim.written(file.size());
        return true;
    }

    /** Opens the file for writing, as the engine will during the ingest, but never writes: the file is shared with the store. */
    private boolean verifyLinked(Path link) throws StoppedException, IOException {
        try (FileSystem.File linked = downloader.files.open(link)) {
            boolean right = linked.size() == file.size() && hashLinked(linked);
            linked.sync();
            return right;
        }
    }

    private boolean hashLinked(FileSystem.File linked) throws StoppedException, IOException {
        resetHashes();
        hash(linked, file.size(), bytes -> {
            downloader.throttle.acquire(bytes, stop, meter::reportIfDue);
            meter.onFetched(file, bytes);
        });
        String fault = fault();
        if (fault.isEmpty()) {
            copy.onVerified(file, crc.getValue(), hasToMatchMd5);
        } else {
            LOG.warn("{}: {}", source.filePath(file), fault);
        }
        return fault.isEmpty();
    }

    private void copy() throws SourceException, StoppedException, IOException {
        int wrongFetches = 0;
        boolean mayBeRelayed = true;
        while (true) {
            String fault;
            boolean fetchedAll;
            boolean isByRelay = false;
            try (FileSystem.File target = openPart()) {
                long present = hashPart(target);
                meter.onStarted(file, present);
                long relayed = mayBeRelayed ? fetchByRelay(present, target) : present;
                fetchedAll = relayed == 0;
                if (relayed == file.size() && isVerifiedByRelay(relayed > present)) {
                    fault = "";
                    isByRelay = true;
                } else {
                    hashRelayed(present, relayed, target);
                    fault = fetchFromStore(relayed, target);
                }
                if (fault.isEmpty()) {
                    copy.onVerified(file, crc.getValue(), hasToMatchMd5 && !isByRelay);
                    target.sync();
                }
            }
            if (fault.isEmpty()) {
                downloader.files.rename(part, directory.file(file.name()));
                downloader.files.syncDirectory(directory.path());
                return;
            }
            deletePart();
            // A partial file from an earlier attempt may be corrupt after a power loss, and so may relayed data. Only a
            // download entirely from the store counts against the store.
            wrongFetches += fetchedAll ? 1 : 0;
            mayBeRelayed = false;
            LOG.warn("{}: {}", source.filePath(file), fault);
            if (wrongFetches >= WRONG_FETCHES_MAX) {
                throw SourceException.damaged(source.filePath(file), fault);
            }
            stop.sleep(downloader.options.backoffMs());
        }
    }

    /** Returns the offset reached through the relay. */
    private long fetchByRelay(long from, FileSystem.File target) throws StoppedException, IOException {
        long written = from;
        while (written < file.size()) {
            int wanted = (int) Math.min(StagedCopy.PART_BYTES_MAX, file.size() - written);
            Optional<ByteBuffer> content = relay.read(file, written, wanted, stop);
            if (content.isEmpty()) {
                break;
            }
            int length = content.get().remaining();
            downloader.throttle.acquire(length, stop, meter::reportIfDue);
            write(target, content.get(), written, false);
            meter.onRelayed(file, length);
            written += length;
        }
        return written;
    }

    /** The member that read the store has verified the MD5, so a matching CRC32C makes a second MD5 unnecessary. */
    private boolean isVerifiedByRelay(boolean wasRelayed) throws StoppedException {
        if (!wasRelayed || !hasToMatchMd5) {
            return false;
        }
        OptionalLong expected = relay.findChecksum(file, stop);
        return expected.isPresent() && expected.getAsLong() == crc.getValue();
    }

    /** Recomputes the digest, which does not yet cover the relayed bytes. */
    private void hashRelayed(long from, long to, FileSystem.File target) throws IOException, StoppedException {
        if (to > from && hasToMatchMd5) {
            resetHashes();
            hash(target, to, bytes -> meter.reportIfDue());
        }
    }

    /** Hashes the next bytes, and writes them. */
    private void write(FileSystem.File target, ByteBuffer content, long position, boolean withMd5)
            throws IOException, StoppedException {
        int bytes = content.remaining();
        for (int done = 0; done < bytes; done += STEP_BYTES) {
            slot.pass(stop);
            int step = Math.min(STEP_BYTES, bytes - done);
            ByteBuffer slice = content.slice(content.position() + done, step);
            crc.update(slice.duplicate());
            if (withMd5) {
                digest.update(slice.duplicate());
            }
            target.write(slice, position + done);
            claim.written(step);
            copy.onMoved(step);
        }
        unsyncedBytes += bytes;
        if (unsyncedBytes >= BYTES_PER_SYNC) {
            unsyncedBytes = 0;
            target.sync();
        }
    }

    private void resetHashes() {
        digest.reset();
        crc.reset();
    }

    private String fault() {
        if (!hasToMatchMd5) {
            return file.hasChecksum()
                    ? file.facts()
                            .flatMap(facts -> facts.findCrc32cMismatch(crc.getValue()))
                            .orElse("")
                    : "";
        }
        String found = HexFormat.of().formatHex(digest.digest());
        return found.equals(file.md5()) ? "" : "expected md5 " + file.md5() + ", found " + found;
    }

    private void deletePart() throws IOException {
        if (downloader.files.exists(part)) {
            long present = downloader.files.size(part);
            downloader.files.delete(part);
            claim.deleted(Math.min(present, file.size()));
        }
    }

    private FileSystem.File openPart() throws IOException {
        return downloader.files.exists(part) ? downloader.files.open(part) : downloader.files.create(part);
    }

    /** Hashes the partial file of an earlier attempt and returns its length. */
    private long hashPart(FileSystem.File target) throws IOException, StoppedException {
        resetHashes();
        long present = target.size();
        if (present > file.size()) {
            target.truncate(0);
            claim.deleted(file.size());
            return 0;
        }
        // Without progress reports, a download that resumes a large file would count as stalled.
        hash(target, present, bytes -> meter.onStarted(file, present));
        return present;
    }

    private void hash(FileSystem.File from, long end, ReadListener listener) throws IOException, StoppedException {
        byte[] buffer = downloader.buffers.take();
        try {
            long position = 0;
            while (position < end) {
                stop.throwIfStopped();
                slot.pass(stop);
                int wanted = (int) Math.min(Math.min(buffer.length, READ_BYTES), end - position);
                listener.beforeRead(wanted);
                int read = from.read(ByteBuffer.wrap(buffer, 0, wanted), position);
                if (read <= 0) {
                    throw new IOException(file.name() + ": ends at " + position + ", expected " + end + " bytes");
                }
                update(buffer, read);
                // Report progress so that the next member in the relay does not consider this one stalled.
                copy.onMoved(read);
                position += read;
            }
        } finally {
            downloader.buffers.giveBack(buffer);
        }
    }

    private void update(byte[] bytes, int length) {
        if (hasToMatchMd5) {
            digest.update(bytes, 0, length);
        }
        crc.update(bytes, 0, length);
    }

    /** Fetches the rest of the file. Returns the size or checksum mismatch; empty if there is none. */
    private String fetchFromStore(long from, FileSystem.File target)
            throws SourceException, StoppedException, IOException {
        if (from < file.size() || from == 0) {
            long size = sizeInStore();
            if (size != file.size()) {
                return "expected " + file.size() + " bytes, found " + size;
            }
            fetchPieces(copyLocal(from, target), target);
        }
        return fault();
    }

    /**
     * Copies a local file through a buffer that fits in the CPU cache, which is cheaper than passing pieces between threads. Returns the
     * offset reached. After a read error, the regular download continues from there and reports the cause.
     */
    private long copyLocal(long from, FileSystem.File target) throws StoppedException, IOException {
        long written = from;
        try (LocalFile local = new LocalFile()) {
            if (!calls.call(local::open)) {
                return written;
            }
            ByteBuffer buffer = ByteBuffer.allocateDirect((int) Math.min(LOCAL_BUFFER_BYTES, file.size()));
            while (written < file.size()) {
                int wanted = (int) Math.min(Math.min(LOCAL_BUFFER_BYTES, pieceBytes()), file.size() - written);
                downloader.throttle.acquire(wanted, stop, meter::reportIfDue);
                long position = written;
                if (!calls.call(() -> local.tryRead(buffer.clear().limit(wanted), position))) {
                    return written;
                }
                buffer.flip();
                meter.onFetched(file, wanted);
                write(target, buffer, written, hasToMatchMd5);
                written += wanted;
            }
        }
        return written;
    }

    /** The store's file, if it is on a local file system. It is closed even if the open call returns after a stop. */
    private final class LocalFile implements AutoCloseable {
        private FileSystem.@Nullable File opened;

        boolean open() {
            try {
                Optional<Path> local = source.store().localFile(source.filePath(file));
                opened = local.isPresent() ? downloader.files.openForRead(local.get()) : null;
            } catch (IOException e) {
                LOG.debug("{}: cannot open the file directly, falling back to range reads", source.filePath(file), e);
            }
            return opened != null;
        }

        boolean tryRead(ByteBuffer buffer, long position) {
            try {
                return Objects.requireNonNull(opened).read(buffer, position) == buffer.limit();
            } catch (IOException e) {
                LOG.info(
                        "{}: direct read failed at offset {}, falling back to range reads: {}",
                        source.filePath(file),
                        position,
                        e.getMessage());
                return false;
            }
        }

        @Override
        public void close() throws IOException, StoppedException {
            FileSystem.File toClose = opened;
            if (toClose != null) {
                calls.call(() -> {
                    toClose.close();
                    return toClose;
                });
            }
        }
    }

    private void fetchPieces(long from, FileSystem.File target) throws SourceException, StoppedException, IOException {
        StopSignal pieceStop = new StopSignal();
        Deque<PieceRead> window = new ArrayDeque<>();
        try (StopSignal.Registration ignored = stop.onStop(pieceStop::stop)) {
            long begun = from;
            long written = from;
            while (written < file.size()) {
                stop.throwIfStopped();
                while (window.size() < downloader.options.piecesPerFile() && begun < file.size()) {
                    int length = (int) Math.min(pieceBytes(), file.size() - begun);
                    window.addLast(submit(begun, length, pieceStop));
                    begun += length;
                }
                awaitReader(window.getFirst());
                Piece piece = calls.await(() -> join(window.removeFirst().piece));
                try {
                    write(target, ByteBuffer.wrap(piece.buffer, 0, piece.length), written, hasToMatchMd5);
                    written += piece.length;
                } finally {
                    downloader.buffers.giveBack(piece.buffer);
                }
            }
        } finally {
            pieceStop.stop();
            // No read of this file may still be running when the method returns. Queued reads will see the stop.
            for (PieceRead read : window) {
                if (read.started.getCount() == 0) {
                    calls.await(read.piece.handle((ignored, alsoIgnored) -> true)::join);
                }
            }
        }
    }

    private PieceRead submit(long offset, int length, StopSignal pieceStop) {
        CountDownLatch started = new CountDownLatch(1);
        Supplier<Piece> read = () -> {
            started.countDown();
            return fetchPiece(offset, length, pieceStop);
        };
        return new PieceRead(started, CompletableFuture.supplyAsync(read, downloader.readersOf(source)));
    }

    /** Throttled pieces of other partitions can occupy all readers for many seconds. That is no stall, and must not delay a stop. */
    private void awaitReader(PieceRead read) throws StoppedException {
        try {
            long passed = downloader.throttle.passedBytes();
            while (!read.started.await(READER_POLL_MS, TimeUnit.MILLISECONDS)) {
                stop.throwIfStopped();
                long before = passed;
                passed = downloader.throttle.passedBytes();
                if (passed > before) {
                    meter.reportIfDue();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoppedException();
        }
    }

    private int pieceBytes() {
        long rate = downloader.throttle.bytesPerSecondMax();
        // A small file would otherwise use a single connection.
        long share = -Math.floorDiv(-file.size(), downloader.options.piecesPerFile());
        int bytes = (int) Math.min(downloader.options.pieceBytes(), Math.max(PIECE_BYTES_MIN, share));
        return rate == 0 ? bytes : (int) Math.min(bytes, Math.max(READ_BYTES, rate / PIECES_PER_SECOND));
    }

    private Piece join(CompletableFuture<Piece> piece) throws SourceException, StoppedException {
        try {
            return piece.join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof PieceFailure failure
                    && failure.getCause() instanceof BlockStoreException storeFailure) {
                throw PartitionSource.asSourceException(source.filePath(file), storeFailure);
            }
            if (cause instanceof PieceFailure failure && failure.getCause() instanceof StoppedException) {
                throw new StoppedException();
            }
            throw e;
        }
    }

    /** Runs in a reader thread. */
    private Piece fetchPiece(long offset, int length, StopSignal pieceStop) {
        byte[] buffer = downloader.buffers.take();
        try {
            readPiece(offset, buffer, length, pieceStop);
            return new Piece(buffer, length);
        } catch (BlockStoreException | StoppedException e) {
            downloader.buffers.giveBack(buffer);
            throw new PieceFailure(e);
        }
    }

    private void readPiece(long offset, byte[] buffer, int length, StopSignal pieceStop)
            throws BlockStoreException, StoppedException {
        int done = 0;
        Retries retries = new Retries(pieceStop);
        while (true) {
            pieceStop.throwIfStopped();
            BlockStoreException failure;
            int from = done;
            try (InputStream in = calls.observe(() -> source.open(file, offset + from, length - from));
                    StopSignal.Registration ignored = pieceStop.onStop(() -> closeInBackground(in))) {
                while (done < length) {
                    int wanted = Math.min(READ_BYTES, length - done);
                    downloader.throttle.acquire(wanted, pieceStop, meter::reportIfDue);
                    int at = done;
                    int read = calls.observe(() -> in.readNBytes(buffer, at, wanted));
                    done += read;
                    meter.onFetched(file, read);
                    if (read < wanted) {
                        throw new BlockStoreException(
                                BlockStoreException.Kind.TRANSIENT,
                                source.filePath(file) + ": short read, ended at " + (offset + done) + " of "
                                        + file.size() + " bytes");
                    }
                    calls.onProgress();
                }
                return;
            } catch (BlockStoreException e) {
                failure = e;
            } catch (IOException e) {
                failure = new BlockStoreException(
                        BlockStoreException.Kind.TRANSIENT, source.filePath(file) + ": " + e.getMessage(), e);
            }
            pieceStop.throwIfStopped();
            if (done > from) {
                retries.ofStore.onProgress();
            }
            retries.waitOrThrow(failure);
        }
    }

    private long sizeInStore() throws SourceException, StoppedException {
        Retries retries = new Retries(stop);
        while (true) {
            try {
                long size = calls.call(() -> source.store().size(source.filePath(file)));
                calls.onProgress();
                return size;
            } catch (BlockStoreException e) {
                try {
                    retries.waitOrThrow(e);
                } catch (BlockStoreException last) {
                    throw PartitionSource.asSourceException(source.filePath(file), last);
                }
            }
        }
    }

    /** Also retries a missing file briefly, because some stores list a file before they serve it. */
    private final class Retries {
        private final StoreRetries ofStore;
        private final StopSignal until;
        private int misses;

        Retries(StopSignal until) {
            this.ofStore = new StoreRetries(source.store(), until);
            this.until = until;
        }

        void waitOrThrow(BlockStoreException failure) throws BlockStoreException, StoppedException {
            if (failure.kind() == BlockStoreException.Kind.NOT_FOUND && ++misses < NOT_FOUND_ATTEMPTS_MAX) {
                until.sleep(downloader.options.backoffMs());
            } else {
                calls.onRetry(failure);
                ofStore.backOff(failure, () -> LOG.info("store request failed, retrying: {}", failure.getMessage()));
            }
        }
    }

    /** Closing a stream blocks on a hung read, and the thread that stops a download may be an event loop. */
    private void closeInBackground(InputStream in) {
        try {
            downloader.workers.execute(() -> closeToInterruptRead(in));
        } catch (RejectedExecutionException e) {
            closeToInterruptRead(in);
        }
    }

    private void closeToInterruptRead(InputStream in) {
        try {
            in.close();
        } catch (IOException e) {
            LOG.debug("{}: closing a stream to abort its read: {}", source.filePath(file), e.getMessage());
        }
    }

    static MessageDigest md5() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("MD5 is not available in this JVM", e);
        }
    }

    /** Called before each read, and may block to throttle it. */
    private interface ReadListener {
        void beforeRead(int bytes) throws StoppedException;
    }

    private record PieceRead(CountDownLatch started, CompletableFuture<Piece> piece) {}

    private static final class Piece {
        private final byte[] buffer;
        private final int length;

        Piece(byte[] buffer, int length) {
            this.buffer = buffer;
            this.length = length;
        }
    }

    /** Carries a piece's checked exception out of the reader thread. */
    private static final class PieceFailure extends RuntimeException {
        PieceFailure(Exception cause) {
            super(cause);
        }
    }
}

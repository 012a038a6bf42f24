package dev.sluice.replica.epoch;

import dev.sluice.common.Gpid;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.disk.DiskHeadroom;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.replica.storage.StorageServices;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The engine that holds the copy of one epoch. Its last mutation is the epoch's mark, which reveals a copy that a crash interrupted or
 * that lost its last writes. Every method blocks. Used by one thread at a time.
 */
final class CopyEngine {
    private final StorageServices services;
    private final FileSystem files;
    private final Path path;
    private final long epoch;
    private @Nullable Engine engine;
    /** The engine is closed, but a scan may still use it. */
    private boolean isClosing;

    private DiskSpaceReservations.@Nullable Claim claim;

    CopyEngine(StorageServices services, Path path, long epoch) {
        this.services = services;
        this.files = services.files();
        this.path = path;
        this.epoch = epoch;
    }

    /** Opens the copy; null if there is none. An incomplete copy is deleted. */
    @Nullable
    Engine open() throws IOException {
        close();
        if (!files.exists(path)) {
            return null;
        }
        Engine opened = services.engines().open(path);
        engine = opened;
        if (opened.status().epoch() == epoch) {
            return opened;
        }
        delete();
        return null;
    }

    /** Starts an empty copy, if that many bytes fit on the disk without stopping the writes of clients. */
    void create(long expectedBytes) throws IOException {
        delete();
        services.disks().openFiles().requireSpareEngine();
        Path parent = Objects.requireNonNull(path.getParent());
        files.createDirectories(parent);
        files.syncDirectory(Objects.requireNonNull(parent.getParent()));
        long keepFreeBytes =
                Math.max(0, files.usableBytes(parent) - Math.max(0, headroom().remainingBytes()));
        claim = services.disks().reservations(path).reserve(path, expectedBytes, keepFreeBytes);
        engine = services.engines().open(path);
        engine.writer().expectSortedRows();
        files.syncDirectory(parent);
    }

    void append(List<RowChange> batch, long bytes) throws IOException {
        if (headroom().isExhausted()) {
            throw new IOException("the disk of " + path + " is nearly full");
        }
        Engine target = Objects.requireNonNull(engine);
        write(target, () -> target.writer().apply(target.status().appliedDecree() + 1, batch));
        Objects.requireNonNull(claim).written(bytes);
    }

    /** Makes the copy durable, and returns its engine. */
    Engine finish() throws IOException {
        Engine target = Objects.requireNonNull(engine);
        write(target, () -> target.writer().mark(target.status().appliedDecree() + 1, epoch));
        if (target.maintenance().flush() != target.status().appliedDecree()) {
            throw new IOException(path + " was not flushed completely");
        }
        releaseClaim();
        return target;
    }

    void delete() throws IOException {
        close();
        files.deleteTree(path);
    }

    /** Closes the engine permanently, aborting the partition's scans if they still use it. Returns false if it stays in use. */
    boolean release(Gpid gpid) throws InterruptedException {
        Engine closed = startClosing();
        return closed == null || services.awaitUnused(gpid, closed);
    }

    private void close() throws IOException {
        Engine closed = startClosing();
        try {
            if (closed != null && !closed.awaitClosed(0)) {
                throw new IOException("a scan is still reading " + path);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while closing " + path);
        }
        engine = null;
        isClosing = false;
    }

    private @Nullable Engine startClosing() {
        releaseClaim();
        if (engine != null && !isClosing) {
            isClosing = true;
            engine.close();
        }
        return engine;
    }

    private void releaseClaim() {
        if (claim != null) {
            claim.release();
            claim = null;
        }
    }

    private DiskHeadroom headroom() {
        return services.disks().headroom(path);
    }

    /** Throws {@link EngineException.Kind#BUSY} if the engine is still busy after a flush; nothing is written then. */
    private static void write(Engine target, Runnable mutation) {
        try {
            mutation.run();
        } catch (EngineException e) {
            if (e.kind() != EngineException.Kind.BUSY) {
                throw e;
            }
            target.maintenance().flush();
            mutation.run();
        }
    }
}

package dev.sluice.replica.lifecycle;

import dev.sluice.common.Gpid;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.DiskBalance;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.storage.ReplicaDirectory;
import dev.sluice.replica.storage.StorageServices;
import dev.sluice.replica.storage.Throttle;
import dev.sluice.wire.internal.PartitionDirective;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves one replica to another data directory: copies it while it serves, closes it, copies the rest, and reopens it there. To the replica
 * this is a restart.
 *
 * <p>The copy gets the replica's name once it is complete and durable, and only then does the original lose that name. A crash therefore
 * leaves one complete replica, or two equal ones of which {@link ReplicaDiscovery} keeps one.
 */
final class ReplicaMove {
    /** Ends the name of an unfinished copy, and of an original that was replaced. Every release takes such a directory for garbage. */
    static final String SUFFIX = ".move.gar";

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaMove.class);
    /** At least the resolution of modification times. */
    private static final long LISTING_AGE_MS = 1_000;

    private static final int PASSES_MAX = 5;
    /** After a pass that copied less, the next is short enough to run while the replica is closed. */
    private static final long SMALL_PASS_BYTES = 64 << 20;
    /** If the last pass takes longer, the replica resumes where it was. */
    private static final long LAST_PASS_MS_MAX = 10_000;

    private final Parts parts;
    private final StorageServices storage;
    private final FileSystem files;
    private final Replica replica;
    private final Gpid gpid;
    private final DiskBalance.Route route;
    private final Path source;
    private final Path target;
    private final DirectoryCopy copy;
    private final CompletableFuture<Boolean> moved = new CompletableFuture<>();
    private volatile boolean isCanceled;

    /** What the moves of a node share. */
    record Parts(
            StorageServices storage,
            EventLoop control,
            ReplicaTable table,
            ReplicaOpener opener,
            ReplicaCloser closer,
            DamagedReplicas damaged,
            Throttle throttle) {}

    private interface DiskWork {
        void run() throws IOException;
    }

    ReplicaMove(Parts parts, Replica replica, DiskBalance.Route route) {
        this.parts = parts;
        this.storage = parts.storage();
        this.files = storage.files();
        this.replica = replica;
        this.gpid = replica.gpid();
        this.route = route;
        this.source = replica.path();
        this.target = route.to().path().resolve(gpid.toString());
        this.copy = new DirectoryCopy(files, source, hidden(target));
    }

    /** The result tells whether the replica has moved. It completes on any thread. */
    CompletableFuture<Boolean> start(long bytes) {
        LOG.info(
                "{}: moving {} bytes from {} to {}, because {}",
                gpid,
                bytes,
                route.from(),
                route.to(),
                route.reason().text());
        onTargetDisk(() -> {
            if (files.exists(target)) {
                throw new IOException(target + " exists already");
            }
            files.deleteTree(hidden(target));
            copyWhileServing(storage.disks().reservations(target).reserve(hidden(target), bytes, 0), 1);
        });
        return moved;
    }

    /** Ends the move, unless it is about to complete. Thread-safe. */
    void cancel() {
        isCanceled = true;
    }

    boolean isCanceled() {
        return isCanceled;
    }

    Gpid gpid() {
        return gpid;
    }

    private void copyWhileServing(DiskSpaceReservations.Claim claim, int pass) throws IOException {
        DirectoryCopy.Listing listing = DirectoryCopy.list(files, source);
        parts.control()
                .schedule(
                        LISTING_AGE_MS,
                        () -> onTargetDisk(() -> {
                            storage.disks().requireMounted(target);
                            long copied = copy.update(listing, bytes -> {
                                throttle(bytes);
                                claim.written(bytes);
                            });
                            if (copied > SMALL_PASS_BYTES && pass < PASSES_MAX) {
                                copyWhileServing(claim, pass + 1);
                            } else {
                                parts.control().execute(this::close);
                            }
                        }));
    }

    private void throttle(int bytes) throws IOException {
        String refusal = storage.disks().refusal(target);
        if (isCanceled || replica.isClosed() || refusal != null) {
            throw new IOException(refusal == null ? interruption() : refusal);
        }
        try {
            parts.throttle().acquire(bytes);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the server is shutting down");
        }
    }

    private String interruption() {
        return isCanceled ? "one of its disks is slow or hung, or the server is stopping" : "the replica is closing";
    }

    private void close() {
        ReplicaTable table = parts.table();
        if (isCanceled || replica.isClosed() || table.isChanging(gpid)) {
            onTargetDisk(() -> abandon(interruption()));
            return;
        }
        boolean isFull = route.reason() == DiskBalance.Reason.FULL;
        table.beginTransition(gpid, target, null);
        replica.loop().execute(() -> {
            if (!replica.mayMove(isFull)) {
                // A deferred handover may already be confirmed, if the disk has stalled.
                replica.fence(CompletableFuture.runAsync(() -> table.settle(gpid), parts.control()::execute));
                onTargetDisk(() -> abandon("the replica has become busy"));
                return;
            }
            Consumer<Replica> resume = replica.closeForMove();
            PartitionDirective last = replica.lastDirective();
            parts.control().execute(() -> table.deferIfNoneArrived(gpid, last));
            parts.closer().release(replica, !isFull, () -> finish(resume));
        });
    }

    /** The replica is closed, and has to be reopened on one of the disks. */
    private void finish(Consumer<Replica> resume) {
        AtomicBoolean isDecided = new AtomicBoolean();
        parts.control().schedule(LAST_PASS_MS_MAX, () -> {
            if (!isDecided.getAndSet(true)) {
                reopen(source, resume);
            }
        });
        onTargetDisk(() -> {
            try {
                storage.disks().requireMounted(source);
                copy.finish(bytes -> {});
            } catch (IOException | RuntimeException e) {
                if (!isDecided.getAndSet(true)) {
                    reopen(source, resume);
                }
                throw e;
            }
            if (isDecided.getAndSet(true)) {
                throw new IOException("the last pass of the copy took more than " + LAST_PASS_MS_MAX + " ms");
            }
            switchToCopy(resume);
        });
    }

    private void switchToCopy(Consumer<Replica> resume) throws IOException {
        try {
            files.deleteTree(hidden(source));
            rename(hidden(target), target);
            rename(source, hidden(source));
            ReplicaDirectory directory = new ReplicaDirectory(files, target);
            parts.opener().open(gpid, directory, directory.read(), opened -> {
                resume.accept(opened);
                parts.table().putOpen(gpid, opened);
                parts.table().settle(gpid);
                LOG.info("{}: moved from {} to {}", gpid, route.from(), route.to());
                storage.maintenance(source).execute(() -> end(hidden(source), true));
            });
        } catch (IOException | RuntimeException e) {
            switchBack(resume);
            throw e;
        }
    }

    /** If both copies keep the name, the one that serves gets the newer ballot. */
    private void switchBack(Consumer<Replica> resume) throws IOException {
        try {
            if (!files.exists(source)) {
                rename(hidden(source), source);
            }
            if (files.exists(target)) {
                rename(target, hidden(target));
            }
        } finally {
            reopen(files.exists(source) ? source : target, resume);
        }
    }

    private void reopen(Path path, Consumer<Replica> resume) {
        storage.maintenance(path).execute(() -> parts.damaged().reopen(gpid, path, replica.lastDirective(), resume));
    }

    private void rename(Path from, Path to) throws IOException {
        files.rename(from, to);
        files.syncDirectory(Objects.requireNonNull(to.getParent()));
    }

    private void onTargetDisk(DiskWork work) {
        storage.maintenance(target).execute(() -> {
            try {
                work.run();
            } catch (IOException | RuntimeException e) {
                abandon(e.toString());
            }
        });
    }

    private void abandon(String reason) {
        LOG.warn("{}: the move to {} is abandoned: {}", gpid, route.to(), reason);
        end(hidden(target), false);
    }

    private void end(Path leftover, boolean hasMoved) {
        try {
            files.deleteTree(leftover);
        } catch (IOException e) {
            LOG.warn("{}: cannot delete {}; the next startup deletes it", gpid, leftover, e);
        } finally {
            storage.disks().reservations(target).releaseBelow(hidden(target));
            moved.complete(hasMoved);
        }
    }

    private static Path hidden(Path replica) {
        return replica.resolveSibling(replica.getFileName() + SUFFIX);
    }
}

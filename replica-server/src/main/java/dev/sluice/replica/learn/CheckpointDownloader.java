package dev.sluice.replica.learn;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.storage.Throttle;
import dev.sluice.wire.internal.LearnFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Downloads RocksDB checkpoints from primaries. Data left by an interrupted download is reused if the next checkpoint has the same files.
 * Thread-safe; no thread blocks on the network.
 */
public final class CheckpointDownloader {
    final RpcClient rpc;
    final FileSystem files;
    final SpaceReserver space;
    final Throttle throttle;
    final EventLoop timer;
    final Executor disk;
    private final int concurrentMax;
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private int running;
    private int spare;

    /**
     * Creates the downloader.
     *
     * @param timer schedules retries
     * @param disk runs file I/O and waits for the throttle
     * @param concurrentMax maximum number of concurrent downloads; further ones are queued
     */
    public CheckpointDownloader(
            RpcClient rpc,
            FileSystem files,
            SpaceReserver space,
            Throttle throttle,
            EventLoop timer,
            Executor disk,
            int concurrentMax) {
        this.rpc = rpc;
        this.files = files;
        this.space = space;
        this.throttle = throttle;
        this.timer = timer;
        this.disk = disk;
        this.concurrentMax = concurrentMax;
    }

    /** Reserves disk space for a directory. Throws, with the sizes in the message, if there is not enough. */
    @FunctionalInterface
    public interface SpaceReserver {
        DiskSpaceReservations.Claim reserve(Path into, long bytes) throws IOException;
    }

    /**
     * The bytes downloaded and the bytes reused.
     *
     * @param bytesKept size of the complete and partial files reused from an earlier download
     */
    public record Fetched(long bytes, long bytesKept) {}

    /**
     * Downloads, verifies and fsyncs all files, and deletes other files in the directory. Fails if the primary no longer has the
     * checkpoint, a chunk fails repeatedly, a file has the wrong checksum, disk space is insufficient, or {@code stop} returns true.
     */
    public CompletableFuture<Fetched> fetch(
            HostPort primary, Gpid gpid, long checkpointId, List<LearnFile> contents, Path into, BooleanSupplier stop) {
        CheckpointDownload run =
                new CheckpointDownload(this, primary, gpid, checkpointId, List.copyOf(contents), into, stop);
        begin(() -> disk.execute(run::begin));
        return run.done().whenComplete((fetched, failure) -> begin(null));
    }

    /** Adds slots in place of those that a hung disk may block; 0 restores the limit. Each call starts at most one queued download. */
    public void setSpareSlots(int slots) {
        synchronized (this) {
            spare = Math.min(slots, concurrentMax);
            running++;
        }
        begin(null);
    }

    /** Queues a download, or frees a slot if {@code next} is null. Then starts a queued download if a slot is free. */
    private void begin(@Nullable Runnable next) {
        Runnable starts = null;
        synchronized (this) {
            if (next == null) {
                running--;
            } else {
                waiting.addLast(next);
            }
            if (running < concurrentMax + spare && !waiting.isEmpty()) {
                running++;
                starts = waiting.removeFirst();
            }
        }
        if (starts != null) {
            starts.run();
        }
    }
}

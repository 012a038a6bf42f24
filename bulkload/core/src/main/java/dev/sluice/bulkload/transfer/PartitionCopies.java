package dev.sluice.bulkload.transfer;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.store.PartitionSource;
import dev.sluice.bulkload.store.RetryingStore;
import dev.sluice.bulkload.work.PacedSignal;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.time.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * Provides local, randomly accessible files of a set to offline tools. It returns the store's own files if they are local, and otherwise
 * downloads copies as a replica does. Thread-safe if each thread works on a different partition.
 */
public final class PartitionCopies implements AutoCloseable {
    private final FileSetSource source;
    private final FileSystem files;
    private final Path directory;
    private final Downloader downloader;
    private final boolean ownsDownloader;

    /** Downloads without a rate limit, into one subdirectory of {@code directory} per partition. */
    public PartitionCopies(FileSetSource source, FileSystem files, Path directory, Clock clock) {
        this(source, files, directory, clock, TransferThrottle.unlimited(clock));
    }

    /** Downloads within the given rate limit. */
    public PartitionCopies(
            FileSetSource source, FileSystem files, Path directory, Clock clock, TransferThrottle throttle) {
        this.source = source;
        this.files = files;
        this.directory = directory;
        DiskSpaceReservations ledger = DiskSpaceReservations.of(files, directory);
        this.downloader = new Downloader(files, path -> ledger, throttle, clock, DownloadOptions.DEFAULTS);
        this.ownsDownloader = true;
    }

    /** Internal: downloads within the space reservations and the rate limit of a server, whose downloader stays open. */
    public PartitionCopies(FileSetSource source, Path directory, Downloader downloader) {
        this.source = source;
        this.files = downloader.files;
        this.directory = directory;
        this.downloader = downloader;
        this.ownsDownloader = false;
    }

    public FileSetSource source() {
        return source;
    }

    /** Returns the paths in manifest order. Copies are verified by size and checksum, the store's own files only by size. */
    public List<Path> fetch(int partitionIndex, Manifest manifest, StopSignal stop)
            throws SourceException, StoppedException, IOException {
        return fetch(partitionIndex, manifest, bytes -> {}, stop);
    }

    /** Also reports each increase of the downloaded bytes, on any thread. */
    public List<Path> fetch(int partitionIndex, Manifest manifest, LongConsumer onRead, StopSignal stop)
            throws SourceException, StoppedException, IOException {
        String path = source.location().partitionPath(partitionIndex);
        PartitionSource partition = new PartitionSource(new RetryingStore(source.store(), stop), path);
        partition.checkSizes(manifest);
        Optional<List<Path>> local = localFiles(partition, manifest);
        if (local.isPresent()) {
            return local.get();
        }
        files.createDirectories(directory);
        StagingDirectory copies = copies(partitionIndex);
        AtomicLong reported = new AtomicLong();
        LongConsumer onDone = done -> onRead.accept(Math.max(0, done - reported.getAndAccumulate(done, Math::max)));
        Download download = downloader.start(
                new PartitionSource(RetryingStore.withoutRetries(source.store()), path),
                manifest,
                Relay.NONE,
                new StagedCopy(files, manifest, copies),
                false,
                ofDownload -> PacedSignal.pause(stop),
                progress -> onDone.accept(progress.bytesDone()));
        DownloadOutcome outcome;
        try (StopSignal.Registration ignored = stop.onStop(download::stop)) {
            outcome = download.outcome().join();
        }
        if (outcome instanceof DownloadOutcome.Failed failed) {
            throw failed.error();
        }
        if (outcome instanceof DownloadOutcome.Stopped) {
            throw new StoppedException();
        }
        onDone.accept(manifest.totalBytes());
        return copies.paths(manifest);
    }

    /** Deletes the copies of a partition, if there are any. */
    public void release(int partitionIndex) throws IOException {
        copies(partitionIndex).delete();
    }

    @Override
    public void close() {
        if (ownsDownloader) {
            downloader.close();
        } else {
            downloader.disks.apply(directory).releaseBelow(directory);
        }
    }

    private StagingDirectory copies(int partitionIndex) {
        return new StagingDirectory(files, directory.resolve("partition-" + partitionIndex));
    }

    /** Returns empty if any file is not local. */
    private static Optional<List<Path>> localFiles(PartitionSource partition, Manifest manifest)
            throws SourceException {
        List<Path> paths = new ArrayList<>();
        for (SstFile file : manifest.files()) {
            String path = partition.filePath(file);
            try {
                Optional<Path> local = partition.store().localFile(path);
                if (local.isEmpty()) {
                    return Optional.empty();
                }
                paths.add(local.get());
            } catch (BlockStoreException e) {
                throw PartitionSource.asSourceException(path, e);
            }
        }
        return Optional.of(paths);
    }
}

package dev.sluice.replica.disk;

import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directories of a node. A directory that is unwritable at startup is excluded; one that fails later is marked as failed until it
 * is writable again. Thread-safe.
 */
public final class DataDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirectories.class);
    private static final String PROBE = "probe.tmp";
    private static final int PROBE_BYTES = 4096;
    private static final int CACHE_MARGIN_PERCENT = 2;
    /** The operating system's messages for a full disk, in an English locale. */
    private static final List<String> FULL = List.of("No space left on device", "Disk quota exceeded");

    private final FileSystem files;
    private final int availablePercentMin;
    private final FileDescriptorBudget openFiles;
    private final List<DataDirectory> usable;
    private final Map<DataDirectory, DiskSpaceReservations> ledgers = new ConcurrentHashMap<>();
    private final Map<DataDirectory, DiskHeadroom> headrooms = new ConcurrentHashMap<>();
    private final Map<DataDirectory, Long> devices = new ConcurrentHashMap<>();
    /** In configuration order. */
    private final Map<DataDirectory, DiskStatus> statuses = new LinkedHashMap<>();

    private volatile Set<DataDirectory> stalled = Set.of();
    private volatile Set<DataDirectory> sick = Set.of();
    private volatile Set<DataDirectory> moving = Set.of();
    private volatile DiskCheck sameDisk = directory -> {};

    /** Throws if a directory no longer leads to its disk. */
    public interface DiskCheck {
        void require(Path directory) throws IOException;
    }

    private DataDirectories(
            FileSystem files, int availablePercentMin, FileDescriptorBudget openFiles, List<DataDirectory> usable) {
        this.files = files;
        this.availablePercentMin = availablePercentMin;
        this.openFiles = openFiles;
        this.usable = usable;
    }

    /**
     * Creates missing directories and probes each with a test write. Throws if none is usable.
     *
     * @param availablePercentMin a disk with less free space accepts no new replicas and no client writes
     * @param openFiles limits the number of replicas on the node
     * @param refused the directories to leave untouched, each with the reason
     */
    public static DataDirectories open(
            FileSystem files,
            List<DataDirectory> wanted,
            int availablePercentMin,
            FileDescriptorBudget openFiles,
            Map<DataDirectory, String> refused)
            throws IOException {
        List<DataDirectory> usable = new ArrayList<>();
        DataDirectories opened = new DataDirectories(files, availablePercentMin, openFiles, usable);
        IOException last = null;
        for (DataDirectory directory : wanted) {
            String reason = refused.get(directory);
            if (reason != null) {
                LOG.error("Data directory {} is refused: {}", directory, reason);
                opened.statuses.put(directory, new DiskStatus(directory, 0, 0, "refused at startup: " + reason));
                continue;
            }
            try {
                createDirectory(files, directory.path());
                opened.probe(directory);
                opened.devices.put(directory, files.stat(directory.path()).device());
                usable.add(directory);
                opened.measure(directory, null);
            } catch (IOException e) {
                last = e;
                LOG.error(
                        "Data directory {} is unusable and is skipped, with all its replicas; repair or replace the"
                                + " disk and restart this server",
                        directory,
                        e);
                opened.statuses.put(directory, new DiskStatus(directory, 0, 0, "skipped at startup: " + e));
            }
        }
        if (usable.isEmpty()) {
            throw new IOException(describeNoneUsable(wanted, refused), last);
        }
        return opened;
    }

    /** The message of a server that cannot start for lack of a data directory. */
    public static String describeNoneUsable(List<DataDirectory> wanted, Map<DataDirectory, String> refused) {
        StringBuilder message = new StringBuilder("none of the data directories " + wanted + " can be used");
        refused.forEach((directory, reason) -> message.append("; " + directory + " is refused: " + reason));
        return message.toString();
    }

    /** Creates the directory and its parents durably, so that they survive a power loss. */
    private static void createDirectory(FileSystem files, Path path) throws IOException {
        List<Path> missing = new ArrayList<>();
        for (Path at = path.toAbsolutePath(); at != null && !files.exists(at); at = at.getParent()) {
            missing.add(at);
        }
        files.createDirectories(path);
        for (Path made : missing) {
            Path parent = made.getParent();
            if (parent != null) {
                files.syncDirectory(parent);
            }
        }
    }

    /** Sets the check that keeps writes away from the empty mount point of a disk that was unmounted at run time. */
    public void verifyDisksWith(DiskCheck check) {
        sameDisk = check;
    }

    /** Throws if the path's data directory no longer leads to its disk. Blocks. */
    public void requireMounted(Path path) throws IOException {
        sameDisk.require(of(path).path());
    }

    /** The directories that were usable at startup. */
    public List<DataDirectory> usable() {
        return List.copyOf(usable);
    }

    /** The last measured status of all directories, including excluded ones. */
    public synchronized List<DiskStatus> statuses() {
        return List.copyOf(statuses.values());
    }

    public DataDirectory of(Path path) {
        for (DataDirectory directory : usable) {
            if (path.startsWith(directory.path())) {
                return directory;
            }
        }
        throw new IllegalArgumentException(path + " is not inside any of the data directories " + usable);
    }

    /** Identifies the file system that the directory had at startup; 0 if it is unusable. */
    public long device(DataDirectory directory) {
        return devices.getOrDefault(directory, 0L);
    }

    public int availablePercentMin() {
        return availablePercentMin;
    }

    public FileDescriptorBudget openFiles() {
        return openFiles;
    }

    /**
     * Chooses the directory for a new replica among the healthy disks with enough space: by fewest replicas of its app, then fewest
     * replicas, then most free space. Throws with the reasons if there is none.
     */
    public synchronized DataDirectory place(
            ToLongFunction<DataDirectory> replicasOfApp, ToLongFunction<DataDirectory> replicas) throws IOException {
        String tooMany = openFiles.refusal(usable.stream().mapToLong(replicas).sum());
        if (tooMany != null) {
            throw new IOException("this node cannot accept more replicas: " + tooMany);
        }
        return usable.stream()
                .filter(directory -> refusal(directory) == null)
                .min(Comparator.comparing(this::isAvoided)
                        .thenComparingLong(replicasOfApp)
                        .thenComparingLong(replicas)
                        .thenComparing(
                                Comparator.comparingLong(this::availableBytes).reversed()))
                .orElseThrow(() -> new IOException("no data directory can accept a new replica: "
                        + usable.stream().map(this::refusal).toList()));
    }

    /**
     * Sets the directories that get a new replica only if no other directory accepts it.
     *
     * @param stalledNow those with a write that is late
     * @param sickNow those that are hung, or that the meta leader bars
     */
    public void avoid(Set<DataDirectory> stalledNow, Set<DataDirectory> sickNow) {
        stalled = Set.copyOf(stalledNow);
        sick = Set.copyOf(sickNow);
    }

    public boolean isAvoided(DataDirectory directory) {
        return stalled.contains(directory) || isSick(directory);
    }

    public boolean isSick(DataDirectory directory) {
        return sick.contains(directory);
    }

    /** Sets the directories between which a replica is being copied, which explains their latency. */
    public void setMoving(Set<DataDirectory> directories) {
        moving = Set.copyOf(directories);
    }

    public boolean isMoving(DataDirectory directory) {
        return moving.contains(directory);
    }

    /** True if no directory accepts a new replica. */
    public synchronized boolean areAllFull() {
        return usable.stream().allMatch(directory -> refusal(directory) != null);
    }

    /** The number of replicas that the open file limit allows. */
    public long replicasMax() {
        return openFiles.replicasMax();
    }

    /** Returns why the path's disk accepts no more data, or null if it does. */
    public synchronized @Nullable String refusal(Path path) {
        return refusal(of(path));
    }

    private @Nullable String refusal(DataDirectory directory) {
        DiskStatus status = status(directory);
        if (status.trouble() != null) {
            return directory + ": " + status.trouble();
        }
        DiskHeadroom headroom = headroom(directory);
        long unflushed = headroom.unflushedBytes();
        return headroom.isExhausted()
                ? directory + ": " + status.availableBytes() + " of " + status.capacityBytes() + " bytes are free"
                        + (unflushed == 0 ? "" : ", " + unflushed + " of them reserved for unflushed rows")
                        + ", expected at least " + availablePercentMin + " %"
                : null;
    }

    /** Returns the write headroom of the path's disk. */
    public DiskHeadroom headroom(Path path) {
        return headroom(of(path));
    }

    /** Bytes in the logs of all replicas that no flush has made durable yet: a restart replays them. */
    public long unflushedBytes() {
        return headrooms.values().stream()
                .mapToLong(DiskHeadroom::unflushedBytes)
                .sum();
    }

    private DiskHeadroom headroom(DataDirectory directory) {
        return headrooms.computeIfAbsent(directory, each -> new DiskHeadroom());
    }

    /** Returns the space reservations of downloads and learning on the path's disk. */
    public DiskSpaceReservations reservations(Path path) {
        DataDirectory directory = of(path);
        return ledgers.computeIfAbsent(
                directory, each -> new DiskSpaceReservations(each.toString(), () -> usableBytes(each)));
    }

    private long usableBytes(DataDirectory directory) throws IOException {
        requireMounted(directory.path());
        return files.usableBytes(directory.path());
    }

    /** The space on the directory's disk that caches give up on demand. */
    public long reclaimableBytes(DataDirectory directory) {
        DiskSpaceReservations ledger = ledgers.get(directory);
        return ledger == null ? 0 : ledger.reclaimableBytes();
    }

    /** Marks the path's disk as failed after an I/O error, until {@link #check} finds it writable. Blocks on the first error. */
    public void markFailed(Path path, String message) {
        DataDirectory directory = of(path);
        if (status(directory).trouble() == null) {
            LOG.error("Data directory {} has failed: {}", directory, message);
            measure(directory, message);
        }
    }

    /** True if the path's disk is low on space or the error indicates a full disk, as opposed to a failing one. */
    public synchronized boolean isFull(Path path, String error) {
        return status(of(path)).headroomBytes(availablePercentMin) < 0
                || FULL.stream().anyMatch(error::contains);
    }

    /** Like {@link #isFull}, but also notices a disk that has filled up since the last check. Blocks unless it is known to be full. */
    public boolean isFullNow(Path path, String error) {
        if (!isFull(path, error)) {
            measure(of(path), status(of(path)).trouble());
        }
        return isFull(path, error);
    }

    /** Returns the failure of the path's disk; null if it is healthy or only full. */
    public synchronized @Nullable String failure(Path path) {
        String trouble = status(of(path)).trouble();
        return trouble == null || isFull(path, trouble) ? null : trouble;
    }

    /** True if the directory was excluded at startup, or its disk has failed since for another reason than being full. */
    public synchronized boolean isUnusable(DataDirectory directory) {
        return !usable.contains(directory) || failure(directory.path()) != null;
    }

    /** True if the path's disk had an error and has not recovered yet. */
    public synchronized boolean hasFailed(Path path) {
        return status(of(path)).trouble() != null;
    }

    /** Measures a usable directory, and probes it again if it has failed. Blocks. */
    public void check(DataDirectory directory) {
        String trouble = status(directory).trouble();
        if (trouble != null) {
            try {
                requireMounted(directory.path());
                probe(directory);
                trouble = null;
                LOG.info("Data directory {} is writable again", directory);
            } catch (IOException e) {
                LOG.debug("Data directory {} is still failing", directory, e);
            }
        }
        measure(directory, trouble);
        evictCachesIfShort(directory);
    }

    /** Caches go before client writes are refused, and also from a disk that is too full to be written. */
    private void evictCachesIfShort(DataDirectory directory) {
        DiskStatus status = status(directory);
        long wanted = status.capacityBytes() / 100 * (availablePercentMin + CACHE_MARGIN_PERCENT)
                + headroom(directory).unflushedBytes();
        reservations(directory.path()).setCacheFloor(wanted);
        if (failure(directory.path()) == null && status.availableBytes() < wanted) {
            try {
                long reclaimable = reclaimableBytes(directory);
                reservations(directory.path()).evictCachesBelow(wanted);
                if (reclaimable > 0) {
                    // The next check may have to wait behind the remaining deletions.
                    measure(directory, status(directory).trouble());
                }
            } catch (IOException e) {
                LOG.debug("{}: cannot determine the free space; the next check reports it", directory, e);
            }
        }
    }

    /** The last measured status. */
    public synchronized DiskStatus status(DataDirectory directory) {
        DiskStatus status = statuses.get(directory);
        return status == null ? new DiskStatus(directory, 0, 0, null) : status;
    }

    private long availableBytes(DataDirectory directory) {
        return status(directory).availableBytes();
    }

    private void measure(DataDirectory directory, @Nullable String trouble) {
        DiskStatus measured;
        DiskHeadroom headroom = headroom(directory);
        long appendedBefore = headroom.startMeasurement();
        try {
            measured = new DiskStatus(directory, files.totalBytes(directory.path()), usableBytes(directory), trouble);
        } catch (IOException e) {
            // Log only once, because this runs every second.
            if (status(directory).trouble() == null) {
                LOG.error("Data directory {} has failed: cannot determine its free space", directory, e);
            }
            measured = new DiskStatus(directory, 0, 0, trouble == null ? "cannot determine free space: " + e : trouble);
        }
        headroom.finishMeasurement(measured.headroomBytes(availablePercentMin), appendedBefore);
        synchronized (this) {
            statuses.put(directory, measured);
        }
    }

    private void probe(DataDirectory directory) throws IOException {
        Path probe = directory.path().resolve(PROBE);
        files.delete(probe);
        try (FileSystem.File file = files.create(probe)) {
            file.write(ByteBuffer.allocate(PROBE_BYTES), 0);
            file.sync();
        }
        files.delete(probe);
        files.list(directory.path());
    }
}

package dev.sluice.replica.engine.filter;

import dev.sluice.bulkload.table.EntitySegment;
import dev.sluice.bulkload.table.StoredEntityFilter;
import dev.sluice.bulkload.table.UnsupportedTableLayoutException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.TableProperties;

/**
 * Lists the entities of a column family in steps. It may miss only rows that are added or deleted meanwhile. Not thread-safe.
 *
 * <p>It either scans the family, or reads the memtables and then each file. In that order, a flush cannot hide a row. A file that stores its
 * filter, or that the {@link SavedFilter} covers, needs no scan.
 */
final class EntitySource {
    /** Scanning files of this size takes some milliseconds. */
    private static final int QUICK_SCAN_BYTES_MAX = 256 << 10;

    /** Files without a filter are scanned one by one only if they hold at most a third of all bytes. Beyond a fifth, a compaction is due. */
    private static final int BYTES_PER_SCANNED_BYTE_MIN = 3;

    private final Deque<Path> files = new ArrayDeque<>();
    private final SavedFilter saved;
    /** A compaction often follows a restart or a publish. Its output would take far longer to scan than its input. */
    private final HeldFiles held;

    private final long savedBytesMax;
    private Set<String> savedFiles = Set.of();

    /** The names of the live files that a restart would not scan. */
    private final Set<String> coveredFiles = new HashSet<>();

    /** Once a filter has been read, most scanned entities are in it. They are then added like writes, which skips those. */
    private boolean hasReadFilter;

    private Phase phase;
    private @Nullable EntityScan scan;
    private boolean hasScanned;

    private enum Phase {
        WHOLE_FAMILY,
        SAVED_FILTER,
        MEMTABLES,
        FILE_LIST,
        FILES
    }

    /** The files cannot supply their entities cheaply, so only a scan of the whole family can. */
    static final class ScanNeededException extends Exception {
        private static final long serialVersionUID = 1L;

        ScanNeededException(String reason) {
            super(reason);
        }

        ScanNeededException(Path file, Exception cause) {
            super(file + " cannot be read: " + cause.getMessage(), cause);
        }
    }

    /** Applies a change to the set that is being built. The change returns false if the set is full. */
    interface Target {
        void apply(Predicate<EntitySet> change);
    }

    EntitySource(boolean scansWholeFamily, SavedFilter saved, long savedBytesMax) {
        this.saved = saved;
        held = new HeldFiles(saved::newTemporaryPath);
        this.savedBytesMax = savedBytesMax;
        phase = scansWholeFamily ? Phase.WHOLE_FAMILY : Phase.SAVED_FILTER;
    }

    Set<String> coveredFiles() {
        return coveredFiles;
    }

    /** Whether the generation has a saved filter, or a file with a stored filter. */
    boolean hasFoundFilter() {
        return hasReadFilter || !coveredFiles.isEmpty();
    }

    /** Any thread may call it. A step in progress may then fail. */
    void close() {
        held.close();
    }

    boolean isDone() {
        return phase == Phase.FILES && files.isEmpty();
    }

    boolean isScanning() {
        return scan != null;
    }

    /** Unlike a stored filter, a scan misses the deleted rows that older snapshots still see. So may the saved filter. */
    boolean hasScanned() {
        return hasScanned;
    }

    /** Entities that are not returned go to the target directly. */
    List<EntitySegment> next(FamilyAccess family, Target target, BooleanSupplier isTimeUp)
            throws RocksDBException, ScanNeededException {
        if (phase == Phase.SAVED_FILTER) {
            saved.read(savedBytesMax).ifPresent(content -> {
                target.apply(entities -> entities.restore(content.layers()));
                savedFiles = content.files();
                hasReadFilter = true;
                hasScanned = true;
            });
            phase = Phase.MEMTABLES;
        }
        if (phase == Phase.FILES) {
            return nextOfFile(family, target, isTimeUp);
        }
        if (phase == Phase.FILE_LIST || (phase == Phase.MEMTABLES && !family.hasUnflushedRows())) {
            scan = null;
            list(family.files());
            phase = Phase.FILES;
            return List.of();
        }
        boolean isWhole = phase == Phase.WHOLE_FAMILY;
        List<EntitySegment> found = scan(target)
                .next(
                        family.db(),
                        family.handle(),
                        isWhole ? ReadTier.READ_ALL_TIER : ReadTier.MEMTABLE_TIER,
                        isTimeUp);
        if (scan(target).isDone()) {
            scan = null;
            phase = isWhole ? Phase.FILES : Phase.FILE_LIST;
        }
        return found;
    }

    private EntityScan scan(Target target) {
        if (scan == null) {
            scan = new EntityScan(
                    hasReadFilter ? entity -> target.apply(entities -> entities.add(entity, true)) : null);
            hasScanned = true;
        }
        return scan;
    }

    private void list(List<LiveFileMetaData> live) throws ScanNeededException {
        long bytes = 0;
        long unfilteredBytes = 0;
        for (LiveFileMetaData file : live) {
            Path path = Path.of(file.path() + file.fileName());
            bytes += file.size();
            try {
                if (!savedFiles.isEmpty() && savedFiles.contains(SavedFilter.identify(file))) {
                    coveredFiles.add(file.fileName());
                } else if (StoredEntityFilter.isIn(path)) {
                    coveredFiles.add(file.fileName());
                    files.addFirst(path); // the last level first
                } else {
                    unfilteredBytes += file.size();
                    files.addLast(path);
                }
            } catch (IOException e) {
                throw new ScanNeededException(path, e);
            }
        }
        if (unfilteredBytes > QUICK_SCAN_BYTES_MAX + bytes / BYTES_PER_SCANNED_BYTE_MIN) {
            throw new ScanNeededException("files of " + unfilteredBytes + " bytes store no filter");
        }
        if (unfilteredBytes > 0) { // stored filters alone are read in moments
            holdFiles();
        }
    }

    private void holdFiles() throws ScanNeededException {
        for (int left = files.size(); left > 0; left--) {
            Path file = files.removeFirst();
            try {
                files.addLast(held.hold(file));
            } catch (IOException e) {
                throw new ScanNeededException(file, e);
            }
        }
    }

    private List<EntitySegment> nextOfFile(FamilyAccess family, Target target, BooleanSupplier isTimeUp)
            throws ScanNeededException {
        Path file = files.getFirst();
        try (SstFileReader reader = new SstFileReader(family.uncachedFileOptions())) {
            Optional<StoredEntityFilter> stored = StoredEntityFilter.read(file);
            if (stored.isPresent()) {
                held.release(files.removeFirst());
                hasReadFilter = true;
                return stored.get().segments();
            }
            reader.open(file.toString());
            List<EntitySegment> found = scan(target).next(reader, isTimeUp);
            if (scan(target).isDone()) {
                scan = null;
                held.release(files.removeFirst());
            }
            return found;
        } catch (IOException | RocksDBException | UnsupportedTableLayoutException e) {
            // Scrubs report corruption.
            throw new ScanNeededException(file, e);
        }
    }

    /**
     * Passes the entities of files that are about to be ingested to the target, until it returns false. Client writes are blocked
     * meanwhile, so files without a stored filter are scanned only if they are small.
     */
    static void readIngested(List<Path> files, Options options, Predicate<List<EntitySegment>> target)
            throws ScanNeededException {
        long scannedBytes = 0;
        for (Path file : files) {
            List<EntitySegment> found = new ArrayList<>();
            try (SstFileReader reader = new SstFileReader(options)) {
                StoredEntityFilter.read(file).ifPresent(stored -> found.addAll(stored.segments()));
                if (found.isEmpty()) {
                    reader.open(file.toString());
                    TableProperties properties = reader.getTableProperties();
                    if (properties.getNumDeletions() > 0
                            && properties.getNumDeletions() == properties.getNumEntries()) {
                        continue;
                    }
                    scannedBytes += Files.size(file);
                    if (scannedBytes > QUICK_SCAN_BYTES_MAX) {
                        throw new ScanNeededException(
                                "a load adds more than " + QUICK_SCAN_BYTES_MAX + " bytes without a stored filter");
                    }
                    for (EntityScan scan = new EntityScan(null); !scan.isDone(); ) {
                        found.addAll(scan.next(reader, () -> false));
                    }
                }
            } catch (IOException | RocksDBException | UnsupportedTableLayoutException e) {
                throw new ScanNeededException(file, e);
            }
            if (!target.test(found)) {
                return;
            }
        }
    }
}

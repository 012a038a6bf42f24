package dev.sluice.replica.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the mount points of the data directories, as one empty file each. The files are outside the data disks, so they reveal an
 * unmounted disk even if no other data directory is left.
 */
public final class MountPoints {
    /** Remembers nothing. */
    public static final MountPoints NONE = new MountPoints(null);

    private static final Logger LOG = LoggerFactory.getLogger(MountPoints.class);

    private final @Nullable Path records;

    public MountPoints(@Nullable Path records) {
        this.records = records;
    }

    /** Keeps the files in the user's home directory, if there is one. */
    public static MountPoints ofUser() {
        Path home = Path.of(System.getProperty("user.home"));
        return home.isAbsolute() ? new MountPoints(home.resolve(".local/state/sluice/mounts")) : NONE;
    }

    /** Returns a former mount point at or above the directory on which nothing is mounted now. */
    public Optional<Path> findUnmounted(FileSystem files, Path directory) throws IOException {
        for (Path at = directory; records != null && at != null; at = at.getParent()) {
            if (files.exists(recordOf(records, at)) && !isMountPoint(files, at)) {
                return Optional.of(at);
            }
        }
        return Optional.empty();
    }

    /** Records the current mount points of directories that are in use, and forgets their former ones. */
    public void remember(FileSystem files, List<Path> directories) {
        for (Path directory : directories) {
            try {
                for (Path at = directory; records != null && at != null; at = at.getParent()) {
                    update(files, records, at);
                }
            } catch (IOException e) {
                LOG.warn(
                        "Cannot record the mount point of {} in {}, so a start without that disk may go unnoticed: {}",
                        directory,
                        records,
                        e.toString());
            }
        }
    }

    private static void update(FileSystem files, Path records, Path path) throws IOException {
        Path record = recordOf(records, path);
        if (isMountPoint(files, path) == files.exists(record)) {
            return;
        }
        if (files.exists(record)) {
            files.delete(record);
        } else {
            files.createDirectories(records);
            files.create(record).close();
        }
        files.syncDirectory(records);
    }

    private static Path recordOf(Path records, Path mountPoint) {
        return records.resolve(URLEncoder.encode(mountPoint.toString(), UTF_8));
    }

    private static boolean isMountPoint(FileSystem files, Path path) throws IOException {
        Path parent = path.getParent();
        return parent != null
                && files.isDirectory(path)
                && files.stat(path).device() != files.stat(parent).device();
    }
}

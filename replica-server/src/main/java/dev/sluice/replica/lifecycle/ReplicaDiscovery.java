package dev.sluice.replica.lifecycle;

import dev.sluice.common.Gpid;
import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.disk.ChecksummedJson.CorruptFileException;
import dev.sluice.replica.storage.ReplicaDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the replicas in a node's data directories. Directories that are unidentifiable or from another cluster are left untouched. */
final class ReplicaDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDiscovery.class);

    private final FileSystem files;
    private final String clusterId;
    private final ReplicaDirectoryTrash garbage;
    private final Map<Gpid, Found> found = new TreeMap<>();
    /** The reason for each directory that is left untouched. */
    private final Map<Path, String> writeProtected = new HashMap<>();

    private final Map<Gpid, DamagedReplica> unidentified = new TreeMap<>();
    private final List<Path> leftovers = new ArrayList<>();
    private boolean anyUnreadable;

    /** A replica's directory and its stored identity. */
    record Found(ReplicaDirectory directory, ReplicaDirectory.Identity identity) {}

    ReplicaDiscovery(FileSystem files, String clusterId, ReplicaDirectoryTrash garbage) {
        this.files = files;
        this.clusterId = clusterId;
        this.garbage = garbage;
    }

    /** Scans the data directories. Blocks. */
    void scan(List<Path> dataDirectories) {
        for (Path data : dataDirectories) {
            try {
                for (String name : files.list(data)) {
                    inspect(data.resolve(name));
                }
            } catch (IOException e) {
                anyUnreadable = true;
                LOG.error("{} cannot be read; its replicas are missing from this node", data, e);
            }
        }
        leftovers.forEach(this::dispose);
        for (Gpid gpid : found.keySet()) {
            DamagedReplica duplicate = unidentified.remove(gpid);
            if (duplicate != null) {
                LOG.error("Replica {} exists twice; ignoring {}: {}", gpid, duplicate.path(), duplicate.message());
                writeProtected.put(duplicate.path(), duplicate.message());
            }
        }
    }

    Collection<Found> all() {
        return found.values();
    }

    /** Replicas whose {@code replica.json} is corrupt or missing, known by the names of their directories. */
    Map<Gpid, DamagedReplica> unidentified() {
        return unidentified;
    }

    /** Replica directories that must not be written to, with the reason. */
    Map<Path, String> writeProtected() {
        return writeProtected;
    }

    /** True if there may be replicas that were not recognised. */
    boolean isAnyUnreadable() {
        return anyUnreadable;
    }

    private void inspect(Path path) throws IOException {
        ReplicaDirectory directory = new ReplicaDirectory(files, path);
        if (String.valueOf(path.getFileName()).endsWith(ReplicaMove.SUFFIX)) {
            leftovers.add(path);
            return;
        }
        if (!files.isDirectory(path) || garbage.isGarbage(path)) {
            return;
        }
        if (directory.isRemnant()) {
            LOG.warn("{}: deleting this directory, which a late bulk load task left behind", path);
            files.deleteTree(path);
            return;
        }
        Gpid named = directory.gpidByName();
        if (!directory.isReplica() && (named == null || !directory.holdsData())) {
            return;
        }
        ReplicaDirectory.Identity identity;
        try {
            identity = directory.read();
        } catch (IOException | RuntimeException e) {
            if (e instanceof CorruptFileException corrupt && named != null && !unidentified.containsKey(named)) {
                unidentified.put(named, DamagedReplica.unidentified(directory, corrupt));
                return;
            }
            anyUnreadable = true;
            writeProtected.put(path, String.valueOf(e.getMessage()));
            LOG.error("Cannot identify the replica in {}; ignoring the directory", path, e);
            return;
        }
        if (!identity.clusterId().equals(clusterId)) {
            LOG.error(
                    "{} belongs to cluster '{}', but this node belongs to '{}'; ignoring the directory",
                    path,
                    identity.clusterId(),
                    clusterId);
            writeProtected.put(path, path + " belongs to cluster '" + identity.clusterId() + "'");
            return;
        }
        Found other = found.get(identity.gpid());
        if (other == null || other.identity().ballot().isOlderThan(identity.ballot())) {
            found.put(identity.gpid(), new Found(directory, identity));
        }
        if (other != null) {
            LOG.warn(
                    "Replica {} exists in both {} and {}; using the copy with the newer ballot, or else the first",
                    identity.gpid(),
                    other.directory().path(),
                    path);
            ReplicaDirectory unused = other.equals(found.get(identity.gpid())) ? directory : other.directory();
            // Left by a move or a disk that was missing. Directories with other names are an operator's.
            if (named != null && other.directory().gpidByName() != null) {
                leftovers.add(unused.path());
            }
        }
    }

    /** Deletes what an interrupted move has left beside the replica. Anything else is kept for a while, like a removed replica. */
    private void dispose(Path leftover) {
        String name = String.valueOf(leftover.getFileName());
        try {
            if (found.keySet().stream().anyMatch(gpid -> name.equals(gpid + ReplicaMove.SUFFIX))) {
                files.deleteTree(leftover);
            } else {
                garbage.moveAside(leftover, ReplicaDirectoryTrash.Kind.GIVEN_UP);
            }
        } catch (IOException e) {
            LOG.warn("Cannot remove the unused copy {}", leftover, e);
        }
    }
}

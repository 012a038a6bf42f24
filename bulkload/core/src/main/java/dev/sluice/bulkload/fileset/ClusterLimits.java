package dev.sluice.bulkload.fileset;

import dev.sluice.common.Internal;
import java.util.ArrayList;
import java.util.List;

/** The configurable limits that a cluster applies to a valid file set. The tools warn about a set that exceeds their defaults. */
@Internal
public final class ClusterLimits {
    /** Smaller files count as tiny. Many tiny files burden the storage engine out of proportion to their size. */
    public static final long TINY_BYTES = 8L << 20;

    /** The default of {@code bulk_load_tiny_files_max}. */
    public static final int TINY_FILES_DEFAULT = 500;

    /** The default of {@code max_allowed_partition_count}. */
    public static final int PARTITIONS_DEFAULT = 8192;

    /** The default of {@code max_allowed_replica_count}. */
    public static final int REPLICAS_DEFAULT = 5;

    /** The default of {@code bulk_load_repack_above_files}: a replica merges the files of a partition that has more. */
    public static final int UNMERGED_FILES_DEFAULT = 128;

    private ClusterLimits() {}

    /** Whether the partition has more than {@code filesMax} files, and they are tiny on average. */
    public static boolean hasTooManyTinyFiles(Manifest manifest, int filesMax) {
        int files = manifest.files().size();
        return files > filesMax && manifest.totalBytes() / files < TINY_BYTES;
    }

    /** Returns one line for each limit by which a cluster with default options refuses the set. */
    public static List<String> warnings(BulkLoadInfo info, List<Manifest> manifests) {
        Check check = new Check(info);
        for (int i = 0; i < manifests.size(); i++) {
            check.add(i, manifests.get(i));
        }
        return check.warnings();
    }

    /** Collects the warnings without holding all manifests. Thread-safe. */
    public static final class Check {
        private final BulkLoadInfo info;
        private int partitionsWithTinyFiles;
        private int firstPartition = Integer.MAX_VALUE;
        private int firstFiles;

        public Check(BulkLoadInfo info) {
            this.info = info;
        }

        public synchronized void add(int partitionIndex, Manifest manifest) {
            if (hasTooManyTinyFiles(manifest, TINY_FILES_DEFAULT)) {
                partitionsWithTinyFiles++;
                if (partitionIndex < firstPartition) {
                    firstPartition = partitionIndex;
                    firstFiles = manifest.files().size();
                }
            }
        }

        /** As {@link ClusterLimits#warnings}. */
        public synchronized List<String> warnings() {
            List<String> warnings = new ArrayList<>();
            if (partitionsWithTinyFiles > 0) {
                warnings.add("a default cluster refuses this set: partition " + firstPartition + " has " + firstFiles
                        + " files that average less than 8 MiB, above the limit of " + TINY_FILES_DEFAULT
                        + (partitionsWithTinyFiles > 1 ? " (" + partitionsWithTinyFiles + " partitions exceed it)" : "")
                        + ". Write larger files (--file-size of fileset build or reshard), or raise"
                        + " [meta_server] bulk_load_tiny_files_max");
            }
            if (info.partitionCount() > PARTITIONS_DEFAULT) {
                warnings.add("a default cluster refuses to create an app for this set: it has " + info.partitionCount()
                        + " partitions, above the limit of " + PARTITIONS_DEFAULT
                        + ". Use fewer partitions, or raise [meta_server] max_allowed_partition_count");
            }
            int replicas = info.savedApp().map(SavedApp::maxReplicaCount).orElse(0);
            if (replicas > REPLICAS_DEFAULT) {
                warnings.add("a default cluster refuses to restore this checkpoint with its " + replicas
                        + " replicas, above the limit of " + REPLICAS_DEFAULT
                        + ". Restore it with fewer replicas, or raise [meta_server] max_allowed_replica_count");
            }
            return warnings;
        }
    }
}

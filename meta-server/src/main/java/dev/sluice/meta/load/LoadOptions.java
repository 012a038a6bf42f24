package dev.sluice.meta.load;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.common.config.Option;
import dev.sluice.common.config.Options;
import java.util.function.IntSupplier;

/**
 * The leader's settings for loads.
 *
 * @param verify full, checksum or size
 * @param minReplicaCount the members that a partition needs to make progress, capped at the app's replica count
 * @param tinyFilesMax the maximum files per partition if their average size is below {@link #TINY_BYTES}
 * @param nodeIngestingMax the maximum partitions per node that publish concurrently; read on each use
 */
public record LoadOptions(String verify, int minReplicaCount, int tinyFilesMax, IntSupplier nodeIngestingMax) {
    /** Smaller files count as tiny. Many tiny files burden the storage engine out of proportion to their size. */
    static final long TINY_BYTES = 8L << 20;

    /** A file set with more tiny files in a partition is rejected. */
    public static final Option<Integer> TINY_FILES_MAX = Options.integer("meta_server", "bulk_load_tiny_files_max")
            .defaultValue(500)
            .range(1, Manifest.FILES_MAX)
            .doc(
                    "SST files that a partition of a file set may have if they are smaller than 8 MiB on average. Where rows lie "
                            + "already, each may become a file of level 0, which slows down reads and stops writes.");

    /** The maximum number of partitions per node that publish concurrently. */
    public static final Option<Integer> NODE_INGESTING_MAX = Options.integer(
                    "meta_server", "bulk_load_node_max_ingesting_count")
            .defaultValue(4)
            .range(1, 10_000)
            .doc(
                    "Partitions of one replica server that publish at once, of all loads together. Fewer: writes are held up less "
                            + "while a load publishes, and that takes longer.")
            .mutable();

    /** How thoroughly files are verified before they count as staged. */
    public static final Option<String> VERIFY = Options.choice(
                    "meta_server", "bulk_load_verify", "full", "checksum", "size")
            .defaultValue("full")
            .doc(
                    "What is checked before files count as staged. full: also every block, key and value; checksum: size and MD5, "
                            + "no row is looked at; size: nothing else, so that it keeps no promise.");
}

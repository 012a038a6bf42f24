package dev.sluice.replica.load;

import dev.sluice.bulkload.fileset.Manifest;
import java.nio.file.Path;
import java.util.List;

/**
 * A fully verified load on a replica's disk.
 *
 * @param files the files to ingest, in order: those of the manifest, or their repacked replacements
 */
record StagedSet(Manifest manifest, List<Path> files) {}

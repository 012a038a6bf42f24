package dev.sluice.meta.image;

import java.nio.file.Path;

/**
 * The metadata of an image file, mostly from its header line.
 *
 * @param format the cluster's format version when it was written
 * @param term the term of the journal entry at {@code index}
 * @param index the last journal index that the image covers
 * @param digest the digest of the state
 * @param lines the number of lines of state
 * @param bytes the file size
 */
public record Image(
        Path path, String cluster, int format, long term, long index, long digest, long lines, long bytes) {}

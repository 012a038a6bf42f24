package dev.sluice.replica.compaction;

import java.io.IOException;

/** Checks that a replica's disk has the temporary space that a compaction needs. */
@FunctionalInterface
public interface CompactionSpace {
    /**
     * Throws {@code DiskFullException} unless this many bytes are free beyond the reservations of loads and learning. Reserves nothing, so
     * a compaction never blocks those. May block on the disk.
     */
    void require(long bytes) throws IOException;
}

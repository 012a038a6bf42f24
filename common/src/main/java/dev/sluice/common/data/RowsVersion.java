package dev.sluice.common.data;

import dev.sluice.common.Internal;
import dev.sluice.wire.data.ServedGeneration;

/**
 * Tells which side of a {@code replace} or rollback some rows are on, across the partitions of an app.
 *
 * @param loadId a load or rollback after which the partition served that generation. These ids only rise
 */
@Internal
public record RowsVersion(long generation, long loadId) {
    /** That of a new app. */
    public static final RowsVersion FIRST = new RowsVersion(0, 0);

    public static RowsVersion of(ServedGeneration wire) {
        return new RowsVersion(wire.getGeneration(), wire.getLoadId());
    }

    public ServedGeneration toWire() {
        return new ServedGeneration(generation, loadId);
    }

    /** False if only merges lie between the two, because a merge keeps the generation. */
    public boolean precedes(RowsVersion other) {
        return loadId < other.loadId && generation != other.generation;
    }
}

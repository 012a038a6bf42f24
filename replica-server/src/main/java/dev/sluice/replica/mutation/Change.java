package dev.sluice.replica.mutation;

import dev.sluice.wire.bulkload.LoadMode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a mutation does to a replica. It reads nothing: applying it again gives the same state. */
public sealed interface Change {
    /** Changes nothing; moves the commit point, or fills a decree. */
    record Nothing() implements Change {}

    /** Rows are written and removed, in this order, atomically. */
    record Rows(List<RowChange> rows) implements Change {
        public Rows {
            rows = List.copyOf(rows);
        }
    }

    /** Ends an epoch of the app in this partition. Every member has fsynced it before it counts. */
    sealed interface Mark extends Change {
        long epoch();
    }

    /** Nothing else happens: the rows are to be read later as they are at this point. */
    record EpochMark(long epoch) implements Mark {}

    /**
     * A load takes effect.
     *
     * @param loadId grows from load to load of an app
     * @param mode what it does to rows that are there
     * @param epoch the app's epoch that it is
     * @param manifestDigest of this partition's manifest, so that a replica knows that it staged the same; for a rollback,
     *     which has no files, the id of the generation that is to be current again
     * @param timeMs the wall-clock time at which a load of mode {@code behind} judges whether existing rows have expired
     * @param isRestore the load fills a restored app, so the generation that it replaces was never served
     */
    record Publish(long loadId, LoadMode mode, long epoch, String manifestDigest, long timeMs, boolean isRestore)
            implements Mark {
        /** A publish that is not part of a restore. */
        public Publish(long loadId, LoadMode mode, long epoch, String manifestDigest, long timeMs) {
            this(loadId, mode, epoch, manifestDigest, timeMs, false);
        }

        /** A publish whose epoch is its time, as all were before format 7. */
        public Publish(long loadId, LoadMode mode, long epoch, String manifestDigest) {
            this(loadId, mode, epoch, manifestDigest, epoch);
        }

        /** The same publish as part of a restore. */
        public Publish asRestore() {
            return new Publish(loadId, mode, epoch, manifestDigest, timeMs, true);
        }

        /** Of a rollback: the generation that is to be current again. */
        public long rollbackTo() {
            try {
                return Long.parseLong(manifestDigest);
            } catch (NumberFormatException e) {
                throw new IllegalArgumentException(
                        "load " + loadId + " rolls back to generation '" + manifestDigest + "', expected a number", e);
            }
        }
    }

    /**
     * One row, written or removed.
     *
     * @param key stored key
     * @param value stored value; null: the row is removed
     */
    @SuppressWarnings("ArrayRecordComponent") // rows are handed from socket to engine without a copy
    record RowChange(byte[] key, byte @Nullable [] value) {}
}

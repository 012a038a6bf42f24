package dev.sluice.bulkload.load.member;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.Remedy;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.load.LoadOrder;
import dev.sluice.wire.bulkload.LoadMode;

/**
 * What a replica does to the files of its partition between store and engine.
 *
 * @param order as it is for this replica
 * @param isSigned the node takes only sets that are signed
 * @param filesMax more files than that are written anew as fewer ones
 */
public record StagingRules(LoadOrder order, boolean isSigned, int filesMax) {
    /** Of a repacked file: what each file costs beyond its bytes, when it is taken in, is little beside them then. */
    private static final long REPACKED_BYTES_MIN = 64L * 1024 * 1024;

    /**
     * The MD5 takes longer than all else that is done to a byte. So who looks at every row compares it for all, and the others hold the
     * CRC32C in the manifest against what comes. A set that has to be signed may be in a store that nobody trusts: there each replica does.
     */
    public boolean isMd5Later() {
        return order.isCheckedInFull() && !isSigned;
    }

    /** This is the replica that compares it then. */
    public boolean comparesMd5ForAll() {
        return order.hasFullChecks() && isMd5Later();
    }

    /** Rows that the app has already win over those of the load. */
    public boolean isBehind() {
        return is(LoadMode.BEHIND);
    }

    /** The engine gets the files as they are, to be put behind its own. */
    public boolean takesFilesBehind(Manifest manifest) {
        return isBehind() && !mustMerge(manifest);
    }

    /** Beside other rows of the app deletion marks would hide some of those. */
    public boolean mustMerge(Manifest manifest) {
        return manifest.hasDeletionMarks() && !is(LoadMode.REPLACE);
    }

    /** A checkpoint's tombstones apply only where its rows replace all others, as in a restore. */
    public boolean keepsTombstones() {
        return is(LoadMode.REPLACE);
    }

    /** For when the files cannot be merged. */
    public void requireNoMerge(Manifest manifest) throws SourceException {
        if (mustMerge(manifest)) {
            throw SourceException.damaged(
                    order.partitionPath(),
                    "the layers of this checkpoint cannot be merged here: make one of them with sluice fileset reshard,"
                            + " or load it with --mode replace");
        }
    }

    /** An engine holds writes back while it takes files, for longer the more there are. */
    public boolean isRepacked(Manifest manifest) {
        return manifest.files().size() > filesMax || mustMerge(manifest);
    }

    /** Only this node is kept from the load by that: its copy goes, and is fetched again. Anything else fails the load for all. */
    public static boolean isOfNode(SourceException failure) {
        return failure.remedy() == Remedy.NODE;
    }

    /** How large repacked files are to be. */
    public long repackedBytes(Manifest manifest) {
        return Math.max(REPACKED_BYTES_MIN, 2 * manifest.totalBytes() / filesMax);
    }

    private boolean is(LoadMode mode) {
        return order.mode() == mode.getValue();
    }
}

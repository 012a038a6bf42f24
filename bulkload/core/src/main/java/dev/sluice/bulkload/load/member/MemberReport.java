package dev.sluice.bulkload.load.member;

import dev.sluice.bulkload.load.FileTotals;
import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.transfer.DownloadProgress;
import dev.sluice.wire.internal.LoadGoal;
import dev.sluice.wire.internal.MemberPhase;
import org.jspecify.annotations.Nullable;

/**
 * A member's report of its complete load state.
 *
 * @param loadId 0 if the member knows of no load
 * @param error null unless FAILED
 * @param ofNode the error is local to this node and not caused by the file set
 * @param message what the member is doing or waiting for; may be empty
 * @param manifestDigest digest of the manifest that is staged or being staged; empty if not yet known
 * @param fullChecks this member ran the full checks of its partition
 * @param changeSequence monotonic within one incarnation
 * @param incarnation incarnation of the member's process
 */
public record MemberReport(
        long loadId,
        MemberPhase phase,
        long bytesDone,
        long bytesTotal,
        long bytesPerSecond,
        int filesDone,
        int filesTotal,
        @Nullable LoadError error,
        boolean ofNode,
        String message,
        String manifestDigest,
        boolean fullChecks,
        long changeSequence,
        long incarnation) {
    /**
     * Builds a replica's report.
     *
     * @param progress download progress; null if there is no download
     */
    public static MemberReport of(
            MemberLoad load,
            @Nullable DownloadProgress progress,
            NodeDelayReasons node,
            long changeSequence,
            long incarnation) {
        MemberState state = load.state();
        FileTotals totals = state.totals();
        boolean all = state.phase() == MemberPhase.STAGED || state.phase() == MemberPhase.PUBLISHED;
        boolean fetching = state instanceof StagingInProgress.Fetching;
        InactiveMemberState.Failed failed = state instanceof InactiveMemberState.Failed failure ? failure : null;
        String message = state.message();
        if (state instanceof StagingInProgress.Waiting) {
            message += node.ofWaiting();
        } else if (failed != null && !load.failures().hint().isEmpty()) {
            message += " (" + load.failures().hint() + ")";
        } else if (fetching && !node.stallReason().isEmpty()) {
            message = node.stallReason();
        } else if (node.lacksCpu() && (fetching || state instanceof StagingInProgress.Verifying)) {
            message += " (throttled by the CPU budget, to keep clients fast)";
        } else if (fetching && !node.throttled().isEmpty()) {
            message += " (" + node.throttled() + ")";
        }
        return new MemberReport(
                state.loadId(),
                state.phase(),
                all ? totals.bytes() : progress == null ? 0 : progress.bytesDone(),
                Math.max(totals.bytes(), progress == null ? 0 : progress.bytesTotal()),
                fetching && progress != null && node.stallReason().isEmpty() ? progress.bytesPerSecond() : 0,
                all ? totals.files() : progress == null ? 0 : progress.filesDone(),
                totals.files(),
                failed == null ? null : failed.error(),
                failed != null && failed.ofNode(),
                message,
                totals.digest(),
                state instanceof InactiveMemberState.Staged staged && staged.fullChecks(),
                changeSequence,
                incarnation);
    }

    /** This report as a failure that ends the load. */
    public MemberReport failedBy(LoadError cause) {
        return with(MemberPhase.FAILED, cause, false, cause.message());
    }

    /** This report as a failure that is local to the node. */
    public MemberReport failedOnNode(LoadError cause) {
        return with(MemberPhase.FAILED, cause, true, cause.message());
    }

    /** This report of a member that still has something to check. */
    public MemberReport verifying(String what) {
        return with(MemberPhase.DOWNLOADING, null, false, what);
    }

    private MemberReport with(MemberPhase newPhase, @Nullable LoadError newError, boolean isOfNode, String newMessage) {
        return new MemberReport(
                loadId,
                newPhase,
                bytesDone,
                bytesTotal,
                bytesPerSecond,
                filesDone,
                filesTotal,
                newError,
                isOfNode,
                newMessage,
                manifestDigest,
                fullChecks,
                changeSequence,
                incarnation);
    }

    public boolean hasNoLoad() {
        return loadId == 0 && phase == MemberPhase.NONE;
    }

    /** Whether this report is at least as recent as the other. */
    public boolean isNewerThan(MemberReport other) {
        return incarnation > other.incarnation
                || (incarnation == other.incarnation && changeSequence >= other.changeSequence);
    }

    public boolean isReadyToPublish() {
        return phase == MemberPhase.STAGED || phase == MemberPhase.PUBLISHED;
    }

    /** Whether the member is no longer working on the load. */
    public boolean hasStopped() {
        return phase == MemberPhase.PAUSED
                || phase == MemberPhase.STAGED
                || phase == MemberPhase.PUBLISHED
                || phase == MemberPhase.FAILED;
    }

    /** Whether the member holds no files of the load. */
    public boolean isClean() {
        return phase == MemberPhase.NONE;
    }

    public boolean hasReached(LoadGoal goal) {
        return switch (goal) {
            case DOWNLOAD -> isReadyToPublish();
            case PAUSE -> hasStopped();
            case PUBLISH -> phase == MemberPhase.PUBLISHED;
            case CLEAN_UP -> isClean();
        };
    }

    public boolean isSourceError() {
        return phase == MemberPhase.FAILED && error != null && !ofNode;
    }

    /** 0 to 100; 100 only when all files are verified. */
    public int percent() {
        if (isReadyToPublish()) {
            return 100;
        }
        return bytesTotal <= 0 ? 0 : (int) Math.min(99, bytesDone * 100 / bytesTotal);
    }
}

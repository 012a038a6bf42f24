package dev.sluice.bulkload.load.member;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.time.Backoff;
import dev.sluice.wire.internal.MemberPhase;

/** How often a load has failed on a replica without getting on, and how long that replica waits before it tries again. */
public record Failures(long loadId, int count) {
    /** It got on. */
    public static final Failures NONE = new Failures(0, 0);

    private static final Backoff BACKOFF = new Backoff(3_000, 60_000);
    /** What fails so often is not over in a moment. */
    private static final int SOON = 3;

    /** After the replica got into that state. */
    Failures after(MemberState state) {
        if (state.phase() == MemberPhase.STAGED) {
            return new Failures(loadId, 0);
        }
        if (!(state instanceof AtRest.Failed)) {
            return this;
        }
        return new Failures(state.loadId(), state.loadId() == loadId ? count + 1 : 1);
    }

    /**
     * Before the next try. The pauses grow after the third time, unless only room on the disk is missing: that is looked at in
     * no time, and the load is to go on soon after it is there.
     */
    long pauseMs(AtRest.Failed failed) {
        if (failed.error().code() == ErrorCode.ERR_DISK_INSUFFICIENT) {
            return BACKOFF.firstMs();
        }
        return BACKOFF.delayMs(count - SOON + 1);
    }

    /** For whoever asks why the load is not further; empty as long as it may pass. */
    public String hint() {
        return count < SOON ? "" : "failed " + count + " times here, and is tried again";
    }
}

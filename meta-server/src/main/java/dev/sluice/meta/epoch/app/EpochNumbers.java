package dev.sluice.meta.epoch.app;

import dev.sluice.meta.state.MetaState;

/** Chooses the numbers of epochs, above all that this leader or an earlier one may have used. */
final class EpochNumbers {
    /** More epochs than an earlier leader can have given without this one hearing of them. */
    private static final long UNHEARD_EPOCHS_MAX = 128;

    private long term;
    private long newest;
    /** Epochs up to here are skipped, because an earlier leader may have given them. */
    private long skippedTo;

    /** The newest epoch that was given, heard of or skipped. */
    long newest() {
        return Math.max(newest, skippedTo);
    }

    void onLeading(long newTerm, MetaState state, long wallMs) {
        term = newTerm;
        skipAfter(Math.max(newest, state.loads().lastTick()), wallMs);
    }

    void onHeard(long epoch, MetaState state, long wallMs) {
        if (epoch > Math.max(newest, state.loads().lastTick())) {
            skipAfter(epoch, wallMs);
        }
        newest = Math.max(newest, epoch);
    }

    long next(MetaState state, long wallMs) {
        newest = state.loads().nextTick(Math.max(wallMs, newest() + 1));
        return newest;
    }

    /**
     * Marks are not journaled, and only the clock keeps the epochs of two leaders apart. While epochs are ahead of the clock, both
     * would count on from the same one, and give one number to a mark and a publish. So this leader leaves a gap. The gap depends on
     * the term, because the next leader may count on from the same epoch too.
     */
    private void skipAfter(long epochOfEarlierLeader, long wallMs) {
        if (epochOfEarlierLeader > wallMs) {
            skippedTo = Math.max(skippedTo, epochOfEarlierLeader + UNHEARD_EPOCHS_MAX * (1 + term % 8));
        }
    }
}

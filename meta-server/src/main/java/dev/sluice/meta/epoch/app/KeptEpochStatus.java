package dev.sluice.meta.epoch.app;

/**
 * Whether a kept epoch can be read, and whether it would survive a restart.
 *
 * @param message the cause, for operators; empty with {@link State#STORED}
 */
public record KeptEpochStatus(State state, String message) {
    /** From best to worst. An epoch has the worst state of its partitions. */
    public enum State {
        /** Every member has it on disk. */
        STORED,
        /** It can be read, and members are copying it. */
        STORING,
        /** It can be read, but some member cannot store it. */
        STALLED,
        /** No member is known to have it, and some have not reported. */
        UNAVAILABLE,
        /** Every member has reported that it does not have it. */
        LOST
    }

    /** True if every partition has a member that serves it. */
    public boolean isReadable() {
        return state != State.UNAVAILABLE && state != State.LOST;
    }
}

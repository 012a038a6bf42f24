package dev.sluice.bulkload.work;

import dev.sluice.common.Internal;

/** Slows work down at the points where it can be stopped. */
@Internal
public final class PacedSignal {
    private PacedSignal() {}

    /** Returns a view of the signal whose {@link StopSignal#throwIfStopped} first runs {@code pause}. */
    public static StopSignal of(StopSignal signal, Runnable pause) {
        return signal.pausingWith(pause);
    }

    /** Runs the signal's pause, if it has one, at a point where the work cannot be stopped. */
    public static void pause(StopSignal signal) {
        signal.pause();
    }
}

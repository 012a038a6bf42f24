package dev.sluice.shell.session;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Delivers Ctrl-C to the running command, so that it stops waiting while the shell keeps running. */
public final class InterruptSignal {
    private final Semaphore asked = new Semaphore(0);

    /** Signals that the user pressed Ctrl-C. */
    public void raise() {
        asked.release();
    }

    /** Discards pending interrupts. */
    public void reset() {
        asked.drainPermits();
    }

    /** Waits up to {@code millis}. Returns true if interrupted. */
    public boolean await(long millis) {
        try {
            return asked.tryAcquire(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        }
    }
}

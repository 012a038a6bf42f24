package dev.sluice.bulkload.work;

import dev.sluice.common.Internal;

/** Runs the cleanup of canceled work. The clients of S3 and HDFS send no request from an interrupted thread. */
@Internal
public final class Cleanup {
    private Cleanup() {}

    /** The requests that undo the work. */
    public interface Action<E extends Exception> {
        void run() throws E;
    }

    /** Hides a pending interrupt from the action, and restores it afterwards. */
    public static <E extends Exception> void despiteInterrupt(Action<E> action) throws E {
        boolean isInterrupted = Thread.interrupted();
        try {
            action.run();
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}

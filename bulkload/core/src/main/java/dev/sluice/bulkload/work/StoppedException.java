package dev.sluice.bulkload.work;

/** The work was canceled on request. This is not an error. */
public final class StoppedException extends Exception {
    public StoppedException() {
        super("stopped on request");
    }
}

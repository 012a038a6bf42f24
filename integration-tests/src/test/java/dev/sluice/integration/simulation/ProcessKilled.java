package dev.sluice.integration.simulation;

/** Thrown to unwind the stack of a simulated process that has been killed. */
final class ProcessKilled extends Error {
    private static final long serialVersionUID = 1L;

    ProcessKilled() {
        super("the process was killed", null, false, false);
    }
}

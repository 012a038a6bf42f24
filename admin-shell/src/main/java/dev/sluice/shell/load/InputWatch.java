package dev.sluice.shell.load;

import dev.sluice.bulkload.input.InputVersion;
import dev.sluice.bulkload.store.InputChangedException;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.Clock;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Decides what a change of the input means for a run, and how long the run watches for one. */
final class InputWatch {
    /** How long a writer that seems active must have paused. A small build ends before its next step. */
    private static final long QUIET_MS = 10_000;

    private static final long POLL_MS = 250;

    private final RunConsole terminal;
    private final Clock clock;
    private final long startWallMs;
    private boolean isStrict;
    private @Nullable InputVersion version;
    private long sinceMs;
    private long sinceWallMs;

    /** @param isStrict false if a change that did not fail the build causes only a warning */
    InputWatch(boolean isStrict, RunConsole terminal, Clock clock) {
        this.isStrict = isStrict;
        this.terminal = terminal;
        this.clock = clock;
        this.startWallMs = clock.wallMs();
    }

    /** Takes the version that an attempt will read; null until it is known. */
    void watch(@Nullable InputVersion current) {
        version = current;
        sinceMs = clock.nowMs();
        sinceWallMs = clock.wallMs();
    }

    void refuseChanges() {
        isStrict = true;
    }

    boolean isInputMissing() {
        return version != null && version.lacksData();
    }

    void checkCopies() throws InputChangedException {
        if (version != null) {
            report(version.findUnfinishedCopy());
        }
    }

    /** Call this after the last read. Returns false after a warning. */
    boolean checkUnchanged() throws IOException, StoppedException {
        Optional<String> change = findChange(false);
        report(change);
        return change.isEmpty();
    }

    /** Throws if a writer may have caused the failure of an attempt. */
    void checkAfterFailure(LoadFailure.Kind kind) throws IOException, StoppedException {
        if (kind != LoadFailure.Kind.BAD_INPUT
                && kind != LoadFailure.Kind.USAGE
                && kind != LoadFailure.Kind.TOO_SMALL) {
            return;
        }
        Optional<String> cause = version != null && isStrict ? version.findUnfinishedCopy() : Optional.empty();
        if (cause.isEmpty()) {
            cause = findChange(kind != LoadFailure.Kind.USAGE);
        }
        if (cause.isPresent() && kind == LoadFailure.Kind.TOO_SMALL) {
            // A load has started, but its result is known.
            throw new LoadFailure(LoadFailure.Kind.INPUT_CHANGED, cause.get());
        }
        if (cause.isPresent()) {
            throw new InputChangedException(cause.get());
        }
    }

    private void report(Optional<String> problem) throws InputChangedException {
        if (problem.isPresent() && isStrict) {
            throw new InputChangedException(problem.get());
        }
        problem.ifPresent(terminal::warn);
    }

    private Optional<String> findChange(boolean isRejected) throws IOException, StoppedException {
        InputVersion first = version;
        if (first == null) {
            return Optional.empty();
        }
        // Files that were all written at once, before the run, show no writer that takes its time.
        long quietMs =
                isRejected || first.changedAtMs() > startWallMs ? QUIET_MS : Math.min(QUIET_MS, 2 * first.writingMs());
        long endMs = isStrict ? sinceMs + quietMs - Math.max(0, sinceWallMs - first.changedAtMs()) : sinceMs;
        Optional<String> change = first.findChange();
        if (change.isEmpty() && clock.nowMs() < endMs) {
            terminal.say("the input was written just now: checking that its writer has finished");
        }
        while (change.isEmpty() && clock.nowMs() < endMs) {
            terminal.stop().sleep(POLL_MS);
            change = first.findChange();
        }
        return change;
    }
}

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
    /** For an input that was written after the run had started. Its writer may be between two parts. */
    private static final long ACTIVE_WATCH_MS = 10_000;

    /** For a recent input that is malformed or too small. A build can fail faster than a writer appends. */
    private static final long REFUSED_WATCH_MS = 3_000;

    private static final long RECENT_MS = 60_000;
    private static final long POLL_MS = 250;

    private final RunConsole terminal;
    private final Clock clock;
    private final long startWallMs;
    private boolean isStrict;
    private @Nullable InputVersion version;
    private long sinceMs;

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
        Optional<String> change = findChange(0);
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
            cause = findChange(kind == LoadFailure.Kind.USAGE ? 0 : REFUSED_WATCH_MS);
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

    private Optional<String> findChange(long recentWatchMs) throws IOException, StoppedException {
        InputVersion first = version;
        if (first == null) {
            return Optional.empty();
        }
        long ageMs = startWallMs - first.changedAtMs();
        long endMs = sinceMs + (!isStrict || ageMs > RECENT_MS ? 0 : ageMs < 0 ? ACTIVE_WATCH_MS : recentWatchMs);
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

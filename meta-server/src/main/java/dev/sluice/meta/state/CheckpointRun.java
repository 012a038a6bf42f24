package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;

/**
 * The latest run of an app checkpoint, in progress or ended.
 *
 * @param epoch identifies the checkpoint; drawn from the clock shared by load ids and epochs
 * @param provider name of a {@code [block_service.<name>]} section
 * @param root the checkpoint is the file set {@code <root>/<epoch>/<appName>}
 * @param place the human-readable location
 * @param appName the app's name at the start, since a rename moves no files
 * @param endedAtMs Unix time; 0 while in progress
 * @param failure the failure reason; see {@link #outcome}
 * @param rows the row count, set when the run ends
 * @param bytes the total file size, set when the run ends
 * @param isScheduled whether a schedule started it
 * @param isPaused whether uploads are paused
 * @param parentEpoch the base of an incremental checkpoint: the epoch of an older checkpoint under the same root or, failing that, the id
 *     of a load from the same store (ids and epochs share a clock); 0 for a full checkpoint
 * @param isCanceled whether an operator canceled it; before format 7, {@code failure} records this
 */
public record CheckpointRun(
        int appId,
        long epoch,
        String provider,
        String root,
        String place,
        String appName,
        long startedAtMs,
        long endedAtMs,
        String failure,
        long rows,
        long bytes,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean isScheduled,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean isPaused,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) long parentEpoch,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean isCanceled) {
    /** How formats 5 and 6 store a cancellation in {@code failure}. It must never change. */
    static final String STORED_CANCELLATION = "canceled by an operator";

    /** Creates a run that has just started. */
    public static CheckpointRun begun(
            int appId, long epoch, String provider, String root, String place, String appName, long atMs) {
        return new CheckpointRun(
                appId, epoch, provider, root, place, appName, atMs, 0, "", 0, 0, false, false, 0, false);
    }

    /** A copy that is incremental to the newest complete checkpoint with the same provider, root and app name, if any. */
    public CheckpointRun onTopOf(AppCheckpoints older) {
        long parent = older.complete().stream()
                // The replaced app may have had another partition count.
                .filter(checkpoint -> !checkpoint.isInherited())
                .filter(checkpoint -> checkpoint.provider().equals(provider)
                        && checkpoint.root().equals(root)
                        && checkpoint.appName().equals(appName))
                .mapToLong(Checkpoint::epoch)
                .findFirst()
                .orElse(0);
        return with(endedAtMs, failure, rows, bytes, isScheduled, isPaused, parent);
    }

    /** A copy that is incremental to the file set of the given load. */
    public CheckpointRun onTopOfLoad(long loadId) {
        return with(endedAtMs, failure, rows, bytes, isScheduled, isPaused, loadId);
    }

    /** A copy marked as started by a schedule. */
    public CheckpointRun scheduled() {
        return with(endedAtMs, failure, rows, bytes, true, isPaused, parentEpoch);
    }

    public boolean isUnderWay() {
        return endedAtMs == 0;
    }

    /** Empty while the run is in progress. */
    public Optional<CheckpointOutcome> outcome() {
        if (isUnderWay()) {
            return Optional.empty();
        }
        if (isCanceled || failure.equals(STORED_CANCELLATION)) {
            return Optional.of(CheckpointOutcome.CANCELED);
        }
        return Optional.of(failure.isEmpty() ? CheckpointOutcome.COMPLETE : CheckpointOutcome.FAILED);
    }

    public boolean isComplete() {
        return outcome().equals(Optional.of(CheckpointOutcome.COMPLETE));
    }

    public boolean hasFailed() {
        return outcome().equals(Optional.of(CheckpointOutcome.FAILED));
    }

    /** The failure or cancellation message for operators; empty if the run is complete or in progress. */
    public String reason() {
        return isCanceled ? "canceled by an operator" : failure;
    }

    CheckpointRun canceled(long atMs) {
        return new CheckpointRun(
                appId,
                epoch,
                provider,
                root,
                place,
                appName,
                startedAtMs,
                atMs,
                "",
                0,
                0,
                isScheduled,
                false,
                parentEpoch,
                true);
    }

    CheckpointRun ended(long atMs, String why, long allRows, long allBytes) {
        return with(atMs, why, allRows, allBytes, isScheduled, false, parentEpoch);
    }

    CheckpointRun paused(boolean isToStand) {
        return with(endedAtMs, failure, rows, bytes, isScheduled, isToStand, parentEpoch);
    }

    private CheckpointRun with(
            long ended, String why, long allRows, long allBytes, boolean scheduled, boolean paused, long parent) {
        return new CheckpointRun(
                appId,
                epoch,
                provider,
                root,
                place,
                appName,
                startedAtMs,
                ended,
                why,
                allRows,
                allBytes,
                scheduled,
                paused,
                parent,
                isCanceled);
    }
}

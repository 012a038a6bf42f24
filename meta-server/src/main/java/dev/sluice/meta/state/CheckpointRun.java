package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;

/**
 * The last time that an app was saved: the making of a checkpoint of it, under way or ended.
 *
 * @param epoch of the checkpoint, from the clock of load ids and epochs
 * @param provider name of a {@code [block_service.<name>]} section
 * @param root the checkpoint is the file set {@code <root>/<epoch>/<appName>}
 * @param place where that is, as a person would look for it
 * @param appName that the app had at the start: a rename moves no files
 * @param endedAtMs since 1970; 0 while it is under way
 * @param failure why it has failed; see {@link #outcome}
 * @param rows that it has, once it has ended
 * @param bytes of its files, once it has ended
 * @param isScheduled a schedule wanted it
 * @param isPaused nothing is written for now
 * @param parentEpoch of an older checkpoint beside it, of which only the changes need be written; where there is none, the id of a load
 *     from the same store, which is of the same clock; 0 if all rows are written
 * @param isCanceled an operator has canceled it; before format 7 the failure says so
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

    /** One that begins. */
    public static CheckpointRun begun(
            int appId, long epoch, String provider, String root, String place, String appName, long atMs) {
        return new CheckpointRun(
                appId, epoch, provider, root, place, appName, atMs, 0, "", 0, 0, false, false, 0, false);
    }

    /** The same on top of the newest of these that lies beside it, if there is one: what that one has need not be written again. */
    public CheckpointRun onTopOf(AppCheckpoints older) {
        long parent = older.complete().stream()
                .filter(checkpoint -> checkpoint.provider().equals(provider)
                        && checkpoint.root().equals(root)
                        && checkpoint.appName().equals(appName))
                .mapToLong(Checkpoint::epoch)
                .findFirst()
                .orElse(0);
        return with(endedAtMs, failure, rows, bytes, isScheduled, isPaused, parent);
    }

    /** The same on top of what that load has brought. */
    public CheckpointRun onTopOfLoad(long loadId) {
        return with(endedAtMs, failure, rows, bytes, isScheduled, isPaused, loadId);
    }

    /** The same, wanted by a schedule. */
    public CheckpointRun scheduled() {
        return with(endedAtMs, failure, rows, bytes, true, isPaused, parentEpoch);
    }

    public boolean isUnderWay() {
        return endedAtMs == 0;
    }

    /** Empty while it is under way. */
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

    /** Why it has no result, for operators; empty if it is complete or under way. */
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

package dev.sluice.common.status;

import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.LoadHistoryItem;
import dev.sluice.wire.bulkload.LoadMode;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A load in an app's history. Times are Unix time, and null stands for an unknown value.
 *
 * @param mode {@code merge}, {@code behind}, {@code replace}, {@code rollback} or {@code restore}
 * @param from the file set that the servers read, or the generation of a rollback
 * @param input what the user gave to {@code sluice load}; otherwise the same as {@code from}
 * @param asOfMs null unless the rows are from before the start of the load
 * @param records null unless the input was a table
 */
public record PastLoad(
        long id,
        String who,
        long startedMs,
        long durationMs,
        String mode,
        String from,
        String input,
        @Nullable Long asOfMs,
        @Nullable Long records,
        @Nullable Long rows,
        @Nullable Long bytes,
        String state,
        boolean failed,
        String message) {
    public static PastLoad of(LoadHistoryItem load) {
        String from = load.isSetRollbackTo()
                ? "generation " + load.getRollbackTo()
                : load.getProvider() + ":"
                        + String.join("/", load.getRootPath(), load.getClusterName(), load.getSetName());
        return new PastLoad(
                load.getLoadId(),
                load.getWho(),
                load.getStartedAtMs(),
                load.getDurationMs(),
                load.isIsRestore()
                        ? "restore"
                        : String.valueOf(LoadMode.findByValue(load.getMode())).toLowerCase(Locale.ROOT),
                from,
                (load.isSetInput() ? load.getInput() : from)
                        + (load.isSetSnapshot() ? " (" + load.getSnapshot() + ")" : ""),
                load.isSetDataAtMs() && load.getDataAtMs() != load.getStartedAtMs() ? load.getDataAtMs() : null,
                load.isSetRecords() ? load.getRecords() : null,
                load.isSetRows() ? load.getRows() : null,
                load.isSetBytes() ? load.getBytes() : null,
                Progress.label(load.getStatus()),
                load.getStatus() == BulkLoadStatus.BLS_FAILED,
                load.getReason());
    }
}

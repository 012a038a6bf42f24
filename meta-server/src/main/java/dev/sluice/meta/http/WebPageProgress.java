package dev.sluice.meta.http;

import dev.sluice.common.rpc.Wire;
import dev.sluice.common.view.LegacyReasons;
import dev.sluice.common.view.SharedNotes;
import dev.sluice.wire.WireAddress;
import dev.sluice.wire.admin.BackupItem;
import dev.sluice.wire.admin.BackupPartition;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.IngestionStatus;
import dev.sluice.wire.bulkload.LoadDetails;
import dev.sluice.wire.bulkload.LoadReason;
import dev.sluice.wire.bulkload.LoadTransfer;
import dev.sluice.wire.bulkload.PartitionBulkLoadState;
import dev.sluice.wire.bulkload.QueryBulkLoadResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Converts the progress of loads and app checkpoints to the fields that the web page shows. */
final class WebPageProgress {
    /** Maximum number of partitions listed. Those with the least progress are chosen. */
    private static final int PARTITIONS_MAX = 50;

    private WebPageProgress() {}

    /**
     * One partition of a load or checkpoint.
     *
     * @param percent the average progress of its replicas
     * @param waits what the partition is waiting for
     */
    private record Part(int index, String state, int percent, List<String> waits, List<Replica> replicas) {
        private Map<String, Object> fields(SharedNotes notes) {
            List<String> own = new ArrayList<>();
            boolean alike = replicas.size() > 1
                    && replicas.stream().map(Replica::note).distinct().count() == 1;
            String common = alike ? notes.keepOrShare(replicas.get(0).note()) : "";
            if (!common.isEmpty()) {
                own.add("all replicas: " + common);
            }
            waits.stream()
                    .map(notes::keepOrShare)
                    .filter(note -> !note.isEmpty())
                    .forEach(own::add);
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("index", index);
            fields.put("state", state);
            fields.put("percent", percent);
            fields.put("waits", String.join(", ", own));
            fields.put(
                    "replicas",
                    replicas.stream()
                            .map(replica -> replica.fields(alike ? "" : notes.keepOrShare(replica.note())))
                            .toList());
            return fields;
        }
    }

    /** @param percent null for a learner, or a replica that has not reported yet */
    private record Replica(String node, @Nullable Integer percent, String note) {
        private Map<String, Object> fields(String shownNote) {
            return percent == null
                    ? Map.of("node", node, "note", shownNote)
                    : Map.of("node", node, "percent", percent, "note", shownNote);
        }
    }

    static Map<String, Object> of(QueryBulkLoadResponse load) {
        Map<String, Object> fields = new LinkedHashMap<>();
        BulkLoadStatus status = load.getAppStatus();
        boolean running = load.isIsBulkLoading();
        fields.put("running", running);
        fields.put("state", load.isSetDetails() && load.getDetails().isHeld() ? "held" : label(status));
        fields.put("failed", status == BulkLoadStatus.BLS_FAILED);
        List<Part> parts = new ArrayList<>();
        LoadDetails details = load.getDetails();
        List<LoadReason> reasons = LegacyReasons.of(load);
        for (int index = 0; running && index < load.getPartitionsStatusSize(); index++) {
            parts.add(part(load, index, reasons));
        }
        fields.put("percent", (int)
                parts.stream().mapToInt(Part::percent).average().orElse(0));
        if (details != null && details.isSetTransfer()) {
            LoadTransfer transfer = details.getTransfer();
            fields.put("percent", percent(transfer.getBytesDone(), transfer.getBytesTotal()));
            addTransfer(
                    fields,
                    transfer.getBytesDone(),
                    transfer.getBytesTotal(),
                    transfer.getBytesPerSecond(),
                    transfer.isSetSecondsLeft() ? transfer.getSecondsLeft() : null);
        }
        String cause = reasons.isEmpty() ? "" : reasons.get(0).getText();
        fields.put("message", running ? (details == null ? "" : details.getNote()) : cause);
        fields.put(
                "actions",
                switch (status) {
                    case BLS_DOWNLOADING -> running ? List.of("pause", "cancel") : List.of();
                    case BLS_DOWNLOADED -> running ? List.of("cancel") : List.of();
                    case BLS_PAUSING, BLS_PAUSED -> running ? List.of("resume", "cancel") : List.of();
                    case BLS_INVALID, BLS_INGESTING, BLS_SUCCEED, BLS_FAILED, BLS_CANCELED -> List.of();
                });
        addParts(fields, parts);
        return fields;
    }

    private static Part part(QueryBulkLoadResponse load, int index, List<LoadReason> reasons) {
        Map<String, String> notes = new TreeMap<>();
        List<String> waits = new ArrayList<>();
        for (LoadReason reason : reasons) {
            if (!reason.isSetPartition() || reason.getPartition() != index) {
                continue;
            }
            if (reason.getNode().isEmpty()) {
                waits.add(reason.getText());
            } else {
                notes.put(reason.getNode(), reason.getText());
            }
        }
        List<Replica> replicas = new ArrayList<>();
        int sum = 0;
        for (Map.Entry<WireAddress, PartitionBulkLoadState> each :
                load.getBulkLoadStates().get(index).entrySet()) {
            PartitionBulkLoadState state = each.getValue();
            int percent = percent(state);
            sum += percent;
            String node = Wire.hostPort(each.getKey()).toString();
            String note = notes.remove(node);
            replicas.add(new Replica(node, percent, note == null ? "" : note));
        }
        notes.forEach((node, note) -> replicas.add(new Replica(node, null, note)));
        replicas.sort(Comparator.comparing(Replica::node));
        int percent = sum / Math.max(1, Math.max(replicas.size(), load.getMaxReplicaCount()));
        return new Part(index, label(load.getPartitionsStatus().get(index)), percent, waits, replicas);
    }

    private static int percent(PartitionBulkLoadState state) {
        if (state.isSetIngestStatus()) {
            return state.getIngestStatus() == IngestionStatus.IS_SUCCEED ? 100 : 0;
        }
        return state.isSetIsCleanedUp() ? (state.isIsCleanedUp() ? 100 : 0) : state.getDownloadProgress();
    }

    static Map<String, Object> of(BackupItem item) {
        Map<String, Object> fields = new LinkedHashMap<>();
        boolean running = item.getEndTimeMs() == 0;
        boolean paused = item.isPaused();
        String message = item.getMessage() == null ? "" : item.getMessage();
        fields.put("running", running);
        boolean failed = item.isIsBackupFailed() && !item.isCanceled();
        String result = failed ? "failed" : item.isIsBackupFailed() ? "canceled" : "succeeded";
        fields.put("state", running ? (paused ? "paused" : "writing") : result);
        fields.put("failed", failed);
        fields.put("endedMs", item.getEndTimeMs());
        fields.put("percent", percent(item.getRows(), item.getRowsTotal()));
        fields.put("rows", item.getRows());
        fields.put("message", message);
        fields.put("actions", running ? List.of(paused ? "resume" : "pause", "cancel") : List.of());
        if (running) {
            addTransfer(
                    fields,
                    item.getBytes(),
                    0,
                    item.getBytesPerSecond(),
                    item.isSetSecondsLeft() ? item.getSecondsLeft() : null);
        }
        List<Part> parts = new ArrayList<>();
        List<BackupPartition> partitions = item.getPartitions() == null ? List.of() : item.getPartitions();
        for (int index = 0; running && index < partitions.size(); index++) {
            BackupPartition partition = partitions.get(index);
            boolean done = partition.getState().equals("done");
            int percent = done ? 100 : percent(partition.getRows(), partition.getRowsTotal());
            String waits =
                    partition.getWaitsFor() == null || partition.getWaitsFor().isEmpty()
                            ? partition.getMessage()
                            : "waiting for " + partition.getWaitsFor();
            List<Replica> writer = partition.getWriter().isEmpty()
                    ? List.of()
                    : List.of(new Replica(partition.getWriter(), percent, ""));
            parts.add(
                    new Part(index, partition.getState(), percent, waits == null ? List.of() : List.of(waits), writer));
        }
        addParts(fields, parts);
        return fields;
    }

    private static void addTransfer(
            Map<String, Object> fields, long done, long total, long perSecond, @Nullable Long secondsLeft) {
        fields.put("bytesDone", done);
        fields.put("bytesTotal", total);
        fields.put("bytesPerSecond", perSecond);
        if (secondsLeft != null) {
            fields.put("secondsLeft", secondsLeft);
        }
    }

    private static void addParts(Map<String, Object> fields, List<Part> parts) {
        List<Part> shown = parts.stream()
                .sorted(Comparator.comparingInt(Part::percent))
                .limit(PARTITIONS_MAX)
                .sorted(Comparator.comparingInt(Part::index))
                .toList();
        SharedNotes notes = new SharedNotes();
        for (Part part : parts) {
            part.waits().forEach(note -> notes.add(note, part.index(), ""));
            part.replicas().forEach(replica -> notes.add(replica.note(), part.index(), replica.node()));
        }
        fields.put("partitions", shown.stream().map(part -> part.fields(notes)).toList());
        fields.put("notes", notes.shared());
        fields.put("morePartitions", parts.size() - shown.size());
    }

    private static int percent(long done, long total) {
        return total <= 0 ? 0 : (int) Math.min(100, 100.0 * done / total);
    }

    static String label(BulkLoadStatus status) {
        return switch (status) {
            case BLS_INVALID -> "none";
            case BLS_DOWNLOADING -> "downloading";
            case BLS_DOWNLOADED -> "staged";
            case BLS_INGESTING -> "publishing";
            case BLS_SUCCEED -> "succeeded";
            case BLS_FAILED -> "failed";
            case BLS_PAUSING -> "pausing";
            case BLS_PAUSED -> "paused";
            case BLS_CANCELED -> "canceled";
        };
    }
}

package dev.sluice.bulkload.fileset;

import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * How a checkpoint came to be. It stands in the description and says nothing of the rows: it is not signed, and copies need not keep it.
 *
 * @param clusterId of the cluster that wrote it; empty if it does not say
 * @param parentEpoch of the checkpoint that its writers were to take unchanged rows from; 0 for none
 */
public record Origin(String clusterId, long parentEpoch) {
    public static final Origin UNKNOWN = new Origin("", 0);

    private static final String WRITER = "written_by";
    private static final String PARENT = "parent_epoch";

    /** Reads the JSON of the description at the path, which is for messages only. */
    public static Origin parse(String path, byte[] content) throws SourceException {
        SetJson json = SetJson.parse(path, content, BulkLoadInfo.BYTES_MAX);
        return new Origin(json.textOr(WRITER, ""), json.has(PARENT) ? json.requireLong(PARENT) : 0);
    }

    void putInto(ObjectNode description) {
        if (!clusterId.isEmpty()) {
            description.put(WRITER, clusterId);
        }
        if (parentEpoch != 0) {
            description.put(PARENT, parentEpoch);
        }
    }
}

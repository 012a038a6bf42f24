package dev.sluice.bulkload.input.lake;

import java.io.Closeable;
import java.util.List;

/**
 * One state of a table, which later commits do not change.
 *
 * @param label such as {@code Delta version 7}
 * @param identity equal for snapshots with the same rows and schema, wherever the table is stored
 * @param resources what the deletes of the files need
 */
public record LakeSnapshot(
        String label,
        String identity,
        TableSchema schema,
        List<LakeFile> files,
        List<String> warnings,
        Closeable resources) {}

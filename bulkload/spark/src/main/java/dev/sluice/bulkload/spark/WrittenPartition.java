package dev.sluice.bulkload.spark;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import java.nio.charset.StandardCharsets;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;

/** A successful task's result for one partition. Sent to the driver as a row, which every Spark serializer supports. */
record WrittenPartition(
        int partition, Manifest manifest, long rows, long duplicates, long rowsDigest, String duplicateKeys) {
    Row toRow() {
        return RowFactory.create(
                partition,
                new String(manifest.toJson(), StandardCharsets.UTF_8),
                rows,
                duplicates,
                rowsDigest,
                duplicateKeys);
    }

    static WrittenPartition of(Row row) {
        int partition = row.getInt(0);
        try {
            Manifest manifest = Manifest.parse(
                    "files of partition " + partition, row.getString(1).getBytes(StandardCharsets.UTF_8));
            return new WrittenPartition(
                    partition, manifest, row.getLong(2), row.getLong(3), row.getLong(4), row.getString(5));
        } catch (SourceException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }
}

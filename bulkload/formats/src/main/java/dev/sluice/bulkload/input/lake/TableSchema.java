package dev.sluice.bulkload.input.lake;

/**
 * The columns of a snapshot, and how they are found in its data files.
 *
 * @param prefersStoredValues true if a partition value applies only to a file that lacks the field id
 */
public record TableSchema(TableType.Struct row, Matching matching, boolean prefersStoredValues) {
    public enum Matching {
        /** By Parquet's field ids. A file without them cannot be read. */
        ID,
        /** By stored name in a file without field ids. */
        ID_OR_NAME,
        /** By stored name, ignoring case if no name matches exactly. */
        NAME
    }
}

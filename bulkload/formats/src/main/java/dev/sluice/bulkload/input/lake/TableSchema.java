package dev.sluice.bulkload.input.lake;

/** The columns of a snapshot, and how they are found in its data files. */
public record TableSchema(TableType.Struct row, Matching matching) {
    public enum Matching {
        /** By Parquet's field ids. A file without them cannot be read. */
        ID,
        /** By stored name in a file without field ids. */
        ID_OR_NAME,
        /** By stored name, ignoring case if no name matches exactly. */
        NAME
    }
}

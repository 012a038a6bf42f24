package dev.sluice.bulkload.build;

import dev.sluice.bulkload.input.RowReaders;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Locale;

/** An input file format. Compression and character encoding are detected from the first bytes. */
@SuppressWarnings("InlineMeSuggester") // Error Prone's annotations are not a dependency
public enum RowFormat {
    /** Comma-separated fields. A double-quoted field may contain commas, line breaks and doubled quotes. */
    CSV,
    /** Tab-separated fields. Quotes are literal unless the file was evidently written by a spreadsheet. */
    TSV,
    /** One JSON object per line. Multi-line objects and arrays of objects are also accepted. */
    JSON_LINES,
    /** The text format of PostgreSQL's {@code COPY}: tab-separated fields, {@code \N} for null, and backslash escapes. */
    POSTGRES,
    /** Apache Parquet. Requires the jars of {@code plugins/parquet} on the class path. */
    PARQUET,
    /** The output of MySQL's {@code SELECT … INTO OUTFILE}: like {@link #POSTGRES}, but with other escapes and binary fields. */
    MYSQL;

    /** Parses a command-line format name: {@code csv}, {@code tsv}, {@code jsonl}, {@code postgres}, {@code mysql} or {@code parquet}. */
    public static RowFormat ofWord(String word) {
        return switch (word.toLowerCase(Locale.ROOT)) {
            case "csv" -> CSV;
            case "tsv" -> TSV;
            case "json", "jsonl", "ndjson" -> JSON_LINES;
            case "postgres" -> POSTGRES;
            case "mysql" -> MYSQL;
            case "parquet" -> PARQUET;
            default ->
                throw new IllegalArgumentException(
                        "format " + word + ": expected csv, tsv, jsonl, postgres, mysql or parquet");
        };
    }

    /**
     * The format that the file's name indicates.
     *
     * @deprecated use {@link RowReaders#formatOfName}
     */
    @Deprecated
    public static RowFormat ofName(Path file) {
        return RowReaders.formatOfName(file);
    }

    /**
     * True if the file's name indicates a format.
     *
     * @deprecated use {@link RowReaders#hasFormatInName}
     */
    @Deprecated
    public static boolean isTold(Path file) {
        return RowReaders.hasFormatInName(file);
    }

    /**
     * Opens a file.
     *
     * @deprecated use {@link RowReaders#open(RowFormat, Path, ReadOptions)}
     */
    @Deprecated
    public RowSource open(Path file, Columns columns, boolean hasHeader) throws IOException {
        return RowReaders.open(this, file, new ReadOptions(columns, hasHeader));
    }

    /**
     * Opens a file.
     *
     * @deprecated use {@link RowReaders#open(RowFormat, Path, ReadOptions)}
     */
    @Deprecated
    public RowSource open(Path file, ReadOptions options) throws IOException {
        return RowReaders.open(this, file, options);
    }

    /**
     * Reads rows from a stream.
     *
     * @deprecated use {@link RowReaders#open(RowFormat, InputStream, String, long, ReadOptions)}
     */
    @Deprecated
    public RowSource open(InputStream in, String name, Columns columns, boolean hasHeader) throws IOException {
        return RowReaders.open(this, in, name, 0, new ReadOptions(columns, hasHeader));
    }

    /**
     * Reads rows from a stream.
     *
     * @deprecated use {@link RowReaders#open(RowFormat, InputStream, String, long, ReadOptions)}
     */
    @Deprecated
    public RowSource open(InputStream in, String name, long bytesTotal, ReadOptions options) throws IOException {
        return RowReaders.open(this, in, name, bytesTotal, options);
    }
}

package dev.sluice.bulkload.input;

import dev.sluice.bulkload.input.lake.LakeTables;
import dev.sluice.bulkload.input.remote.StoreFileSystem;
import dev.sluice.bulkload.store.FileFaults;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Refuses directories whose files are not the data's current rows, because a log decides which files and rows count. */
final class TableDirectories {
    private static final Pattern HIVE_TRANSACTION =
            Pattern.compile("(base_[0-9]{7,}|(delete_)?delta_[0-9]{7,}_[0-9]{7,}(_[0-9]{4})?)(_v[0-9]+)?");

    /** The names that {@link #tableAt} looks up in every directory. */
    private static final List<String> MARKERS = List.of("_delta_log", ".hoodie", "metadata", "snapshot");

    private static final String PARTS = "; --partition-filter selects partitions";

    private final Set<Path> checked = new HashSet<>();

    private record Table(String kind, String remedy) {
        static String withSpark(String format) {
            return "export the current snapshot, e.g. with spark.read.format(\"" + format
                    + "\").load(<table>).write.parquet(<new directory>), and build from the result";
        }
    }

    /** Throws if a directory or a Parquet file is part of a table above it. Other files there are not table data. */
    void requireOutsideTables(Path path, Path real) throws IOException {
        if (!FileFaults.isDirectory(real) && !RowReaders.isParquet(real)) {
            return;
        }
        for (Path above = real.getParent(); above != null && !checked.contains(above); above = above.getParent()) {
            MARKERS.stream().map(above::resolve).forEach(StoreFileSystem::willLookUp);
        }
        for (Path above = real.getParent(); above != null && checked.add(above); above = above.getParent()) {
            Table table = tableAt(above);
            if (table != null) {
                throw refusal(path + ": is part of " + table.kind + " table at " + above, table);
            }
        }
    }

    /** Throws if the directory is a table. */
    void requirePlain(Path directory) throws IOException {
        Table table = tableAt(directory);
        if (table != null) {
            throw refusal(directory + ": is " + table.kind + " table", table);
        }
        Path name = directory.getFileName();
        if (name != null && HIVE_TRANSACTION.matcher(name.toString()).matches()) {
            throw new IOException(directory + ": is part of a transactional Hive table, whose files include deleted and"
                    + " uncommitted records: export it with INSERT OVERWRITE DIRECTORY '<new directory>' STORED AS PARQUET"
                    + " SELECT * FROM <table>, and build from the new directory");
        }
    }

    private static @Nullable Table tableAt(Path directory) throws IOException {
        if (FileFaults.isDirectory(directory.resolve("_delta_log"))) {
            return new Table("a Delta Lake", "give the table's directory as the only input" + PARTS);
        }
        if (FileFaults.isDirectory(directory.resolve(".hoodie"))) {
            return new Table("an Apache Hudi", Table.withSpark("hudi"));
        }
        if (has(directory.resolve("metadata"), "{v[0-9]*,[0-9]*-*}.metadata.json{,.gz}")) {
            return new Table(
                    "an Apache Iceberg",
                    "give the table's current metadata/*.metadata.json as the only input, or its name with --catalog, or its directory if that has "
                            + LakeTables.VERSION_HINT + PARTS);
        }
        if (has(directory.resolve("snapshot"), "snapshot-[0-9]*")
                && has(directory.resolve("schema"), "schema-[0-9]*")) {
            return new Table("an Apache Paimon", Table.withSpark("paimon"));
        }
        return null;
    }

    private static boolean has(Path directory, String glob) throws IOException {
        if (!FileFaults.isDirectory(directory) || !FileFaults.isReadable(directory)) {
            return false;
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
            return entries.iterator().hasNext();
        }
    }

    private static IOException refusal(String what, Table table) {
        return new IOException(what + ", whose files include deleted and overwritten records: " + table.remedy);
    }
}

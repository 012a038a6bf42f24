package dev.sluice.bulkload.lake;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.input.lake.LakeTables;
import dev.sluice.bulkload.store.FileFaults;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableMetadataParser;
import org.apache.iceberg.TableProperties;
import org.jspecify.annotations.Nullable;

/** Finds the current metadata of an Iceberg table. The newest file is never assumed to be current: its commit may have failed. */
final class IcebergMetadata {
    private static final List<String> EXTENSIONS = List.of(".metadata.json", ".gz.metadata.json", ".metadata.json.gz");
    private static final int HINT_BYTES_MAX = 256;

    private IcebergMetadata() {}

    static TableMetadata at(Path input, TableFiles files) throws IOException {
        MigrationCheck check = FileFaults.isDirectory(input) ? new MigrationCheck(files) : null;
        Path file = check != null ? hinted(input.resolve(LakeTables.VERSION_HINT)) : input.toRealPath();
        TableMetadata metadata = read(file, files);
        if (check != null) {
            check.requireCurrentHint(file, metadata);
        }
        // Iceberg records absolute locations. A copy must be read itself, even if the original still exists.
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        String standard = metadata.location() + "/metadata";
        if (directory.endsWith("metadata")
                && TableFiles.isBelow(metadata.property(TableProperties.WRITE_METADATA_LOCATION, standard), standard)) {
            files.relocate(metadata.location(), Objects.requireNonNull(directory.getParent()));
        }
        return metadata;
    }

    static TableMetadata read(Path file, TableFiles files) {
        return TableMetadataParser.read(new IcebergFileIo.Input(files, file, file.toString()));
    }

    private static Path hinted(Path hintFile) throws IOException {
        String hint;
        try (InputStream in = Files.newInputStream(hintFile)) {
            hint = new String(in.readNBytes(HINT_BYTES_MAX), UTF_8).strip();
        }
        Path current = null;
        if (hint.matches("[0-9]{1,18}")) {
            // Here, creating the next numbered file is the commit, and the hint follows later.
            long version = Long.parseLong(hint);
            for (Path next; (next = sibling(hintFile, "v" + version)) != null; version++) {
                current = next;
            }
        }
        if (current == null && hint.matches("[\\w.-]+")) {
            current = sibling(hintFile, hint.replaceFirst("\\.metadata\\.json(\\.gz)?$", ""));
        }
        if (current == null) {
            throw new IOException("has no metadata file for the version hint '" + hint
                    + "': give its current metadata file as the input");
        }
        return current;
    }

    /** A file that cannot be looked up is an error, because an older snapshot would be loaded otherwise. */
    private static @Nullable Path sibling(Path hintFile, String stem) throws IOException {
        for (String extension : EXTENSIONS) {
            Path file = hintFile.resolveSibling(stem + extension);
            if (!Files.notExists(file)) {
                var _ = Files.size(file);
                return file;
            }
        }
        return null;
    }
}

package dev.sluice.bulkload.input.lake;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.input.remote.StoreFileSystem;
import dev.sluice.bulkload.input.text.InputBytes;
import dev.sluice.bulkload.store.FileFaults;
import dev.sluice.common.text.Launcher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Recognizes Delta Lake and Iceberg tables, and has the plugin open them. */
public final class LakeTables {
    public static final String VERSION_HINT = "metadata/version-hint.text";

    private static final String DELTA_LOG = "_delta_log";
    private static final Pattern METADATA_FILE = Pattern.compile(".*\\.metadata\\.json(\\.gz)?");

    private LakeTables() {}

    /**
     * Empty if the input is not a table. A store's directory is seen as it was first listed, so this lists none to which a commit could add
     * files before the snapshot is chosen.
     */
    public static Optional<LakeSnapshot> open(Path input, LakeRequest request) throws IOException {
        if (StoreFileSystem.wildcard(input).isPresent()) {
            return Optional.empty();
        }
        if (!FileFaults.isDirectory(input)) {
            return isIcebergMetadata(input) ? Optional.of(plugin(input).iceberg(input, request)) : Optional.empty();
        }
        StoreFileSystem.willLookUp(input.resolve("metadata"));
        if (FileFaults.isDirectory(input.resolve(DELTA_LOG))) {
            return Optional.of(plugin(input).delta(input, request));
        }
        return FileFaults.isDirectory(input.resolve("metadata")) && FileFaults.exists(input.resolve(VERSION_HINT))
                ? Optional.of(plugin(input).iceberg(input, request))
                : Optional.empty();
    }

    /** Throws if the plugin is not installed. */
    public static LakeFormats plugin(Path table) throws IOException {
        return ServiceLoader.load(LakeFormats.class)
                .findFirst()
                .orElseThrow(() -> new IOException(
                        table + ": Delta Lake and Iceberg tables need the lake plugin; install it with: "
                                + Launcher.command("plugin lake")));
    }

    /** A file of JSON rows may have such a name too. */
    public static boolean isIcebergMetadata(Path file) throws IOException {
        String name = String.valueOf(file.getFileName());
        if (!METADATA_FILE.matcher(name).matches() || !FileFaults.isRegularFile(file)) {
            return false;
        }
        try (InputBytes text = InputBytes.open(file, Optional.empty())) {
            String head = new String(text.head(InputBytes.BUFFER_BYTES), UTF_8);
            return Stream.of("format-version", "table-uuid", "last-column-id", "current-snapshot-id")
                    .anyMatch(key -> head.contains('"' + key + '"'));
        }
    }
}

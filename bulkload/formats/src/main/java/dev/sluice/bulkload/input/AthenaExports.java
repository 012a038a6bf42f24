package dev.sluice.bulkload.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.input.remote.StoreFileSystem;
import dev.sluice.common.Internal;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Athena writes the manifest of an UNLOAD to the query result location, away from the data. */
@Internal
public final class AthenaExports {
    private AthenaExports() {}

    /** Returns the URI of the data's directory, if the input is an Athena manifest in a store and lists a file. */
    public static Optional<String> dataUri(Path input) throws IOException {
        if (!StoreFileSystem.isRemote(input) || !ExportManifest.isAthena(input) || !ExportManifest.isManifest(input)) {
            return Optional.empty();
        }
        List<ExportManifest.Entry> entries = new ExportManifest(input).entries();
        if (entries.isEmpty()) {
            return Optional.empty();
        }
        String directory = entries.get(0).url().replaceFirst("/[^/]*$", "");
        if (directory.substring(directory.lastIndexOf('/') + 1).contains("=")) {
            throw new IOException(
                    input
                            + ": does not tell which of its name=value directories are columns: pass the directory of the export before it");
        }
        return Optional.of(URLEncoder.encode(directory, UTF_8)
                .replace("+", "%20")
                .replace("%2F", "/")
                .replaceFirst("%3A", ":"));
    }
}

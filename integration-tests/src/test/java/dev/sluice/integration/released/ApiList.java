package dev.sluice.integration.released;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The top-level types that {@code docs/java-api.txt} publishes. All other types are internal. */
record ApiList(List<String> types) {
    static ApiList read() throws IOException {
        return new ApiList(Files.readAllLines(Path.of("../docs/java-api.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList());
    }

    /** @param binaryName of a top-level or nested type */
    boolean contains(String binaryName) {
        return types.contains(binaryName.replaceFirst("\\$.*", ""));
    }
}

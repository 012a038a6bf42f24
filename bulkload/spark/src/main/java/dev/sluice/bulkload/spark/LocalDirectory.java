package dev.sluice.bulkload.spark;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and deletes a task's local scratch directory. */
final class LocalDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(LocalDirectory.class);
    private static final String PREFIX = "sluice-spark-";

    private LocalDirectory() {}

    /** Creates a unique directory under {@code parent}, which is created if needed. Empty means the JVM's temporary directory. */
    static Path create(String parent) throws IOException {
        return parent.isEmpty()
                ? Files.createTempDirectory(PREFIX)
                : Files.createTempDirectory(Files.createDirectories(Path.of(parent)), PREFIX);
    }

    /** Deletes a directory recursively. Failures are only logged. */
    static void delete(Path directory) {
        try (Stream<Path> below = Files.walk(directory)) {
            List<Path> paths = below.sorted(Comparator.reverseOrder()).collect(Collectors.toList());
            for (Path path : paths) {
                Files.deleteIfExists(path);
            }
        } catch (IOException e) {
            LOG.warn("{}: could not be deleted: {}", directory, e.toString());
        }
    }
}

package dev.sluice.integration.released;

import java.io.BufferedInputStream;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.compressors.xz.XZCompressorInputStream;

/** What is kept of earlier releases: a directory for each format version, which {@code released/make} fills. */
final class Releases {
    private Releases() {}

    static List<Path> all() throws IOException, URISyntaxException {
        Path releases = Path.of(
                Objects.requireNonNull(Releases.class.getResource("/released")).toURI());
        try (Stream<Path> directories = Files.list(releases)) {
            return directories
                    .sorted(Comparator.comparingInt(Releases::formatOf))
                    .toList();
        }
    }

    static int formatOf(Path release) {
        return Integer.parseInt(release.getFileName().toString());
    }

    static Path ofFormat(int format) throws URISyntaxException {
        return Path.of(Objects.requireNonNull(Releases.class.getResource("/released/" + format))
                .toURI());
    }

    /** Of today. */
    static List<Path> classPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(Path::of)
                .toList();
    }

    static String joined(List<Path> classPath) {
        return classPath.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    /** With its hard links, by which a replica knows what it has ingested. */
    static void unpack(Path archive, Path directory) throws IOException {
        try (TarArchiveInputStream tar = new TarArchiveInputStream(
                new XZCompressorInputStream(new BufferedInputStream(Files.newInputStream(archive))))) {
            for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                Path path = directory.resolve(entry.getName()).normalize();
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else if (entry.isLink()) {
                    Files.createLink(path, directory.resolve(entry.getLinkName()));
                } else {
                    Files.copy(tar, path);
                }
            }
        }
    }
}

package dev.sluice.benchmarks.load;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The files below the directory of a running cluster. A file with several hard links counts once. */
final class DiskUse {
    private final List<File> files;

    /** @param path relative to the directory */
    private record File(Path path, long bytes) {}

    private DiskUse(Collection<File> files) {
        this.files = List.copyOf(files);
    }

    /** Files and directories that are deleted during the walk are left out. */
    static DiskUse of(Path directory) throws IOException {
        Map<Object, File> files = new HashMap<>();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path path, BasicFileAttributes found) {
                if (found.isRegularFile()) {
                    files.put(
                            Objects.requireNonNullElse(found.fileKey(), path),
                            new File(directory.relativize(path), found.size()));
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path path, IOException failure) throws IOException {
                return postVisitDirectory(path, failure);
            }

            @Override
            public FileVisitResult postVisitDirectory(Path path, @Nullable IOException failure) throws IOException {
                if (failure != null && !(failure instanceof NoSuchFileException)) {
                    throw failure;
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return new DiskUse(files.values());
    }

    /** The files of the app's replicas, whose directories are named {@code <app id>.<partition>}. */
    DiskUse ofApp(int appId) {
        Pattern replica = Pattern.compile("/" + appId + "\\.\\d+[./]");
        return new DiskUse(files.stream()
                .filter(file -> replica.matcher(file.path.toString()).find())
                .toList());
    }

    long bytes() {
        return files.stream().mapToLong(File::bytes).sum();
    }

    long sstFiles() {
        return files.stream()
                .filter(file -> file.path.toString().endsWith(".sst"))
                .count();
    }
}

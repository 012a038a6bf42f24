package dev.sluice.replica.engine.filter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hard links that keep SST files readable after a compaction has replaced them. Thread-safe. */
final class HeldFiles {
    private static final Logger LOG = LoggerFactory.getLogger(HeldFiles.class);

    private final Supplier<Path> newPath;
    private final List<Path> links = new ArrayList<>();
    private boolean isClosed;

    HeldFiles(Supplier<Path> newPath) {
        this.newPath = newPath;
    }

    /** Returns the path from which to read the file. */
    synchronized Path hold(Path file) throws IOException {
        if (isClosed) {
            return file;
        }
        Path link = Files.createLink(newPath.get(), file);
        links.add(link);
        return link;
    }

    /** Ignores a path that is not one of the links. */
    synchronized void release(Path link) {
        if (links.remove(link)) {
            try {
                Files.deleteIfExists(link);
            } catch (IOException e) {
                LOG.warn("{} cannot be deleted, and stays until the next restart: {}", link, e.toString());
            }
        }
    }

    synchronized void close() {
        isClosed = true;
        List.copyOf(links).forEach(this::release);
    }
}

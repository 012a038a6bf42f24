package dev.sluice.shell.load;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Adds files to a fingerprint in the background, while the run contacts the cluster and builds its set. */
final class FileFingerprinter implements AutoCloseable {
    private static final long PROGRESS_INTERVAL_MS = 50;

    private final StopSignal closed = new StopSignal();
    private final AtomicLong bytes = new AtomicLong();
    private final FutureTask<String> result;
    private final List<Path> files;
    private final List<Optional<Version>> versions;

    /** Tells whether a file has changed during the run. */
    private record Version(@Nullable Object key, long size, FileTime modified) {}

    /** The fingerprint belongs to this object until {@link #await} has returned. */
    FileFingerprinter(Fingerprint fingerprint, List<Path> files, Function<Path, String> names) {
        this.files = List.copyOf(files);
        this.versions = versions();
        result = new FutureTask<>(() -> {
            for (Path file : files) {
                fingerprint.addFile(names.apply(file), file, closed, bytes::addAndGet);
            }
            return fingerprint.text();
        });
        Thread thread = new Thread(result, "input-fingerprint");
        thread.setDaemon(true);
        thread.start();
    }

    /**
     * Shows the progress, and returns the fingerprint's text. If a file has changed meanwhile, the build may have read other content, so the
     * text is one that no other run has.
     */
    String await(Terminal terminal) throws IOException, StoppedException {
        String text = awaitChecksums(terminal);
        return versions.equals(versions()) ? text : text + "-" + UUID.randomUUID();
    }

    private List<Optional<Version>> versions() {
        return files.stream().map(FileFingerprinter::findVersion).toList();
    }

    private static Optional<Version> findVersion(Path file) {
        try {
            BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
            return Optional.of(new Version(found.fileKey(), found.size(), found.lastModifiedTime()));
        } catch (IOException e) {
            return Optional.empty(); // reading the file reports the cause
        }
    }

    private String awaitChecksums(Terminal terminal) throws IOException, StoppedException {
        while (true) {
            terminal.stop().throwIfStopped();
            try {
                return result.get(PROGRESS_INTERVAL_MS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                terminal.showBytes("checksumming the input", bytes.get());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new StoppedException();
            } catch (ExecutionException e) {
                if (e.getCause() instanceof IOException failure) {
                    throw failure;
                }
                if (e.getCause() instanceof Error failure) {
                    throw failure;
                }
                throw new IllegalStateException("could not checksum the input", e);
            }
        }
    }

    @Override
    public void close() {
        closed.stop();
    }
}

package dev.sluice.shell.load;

import dev.sluice.bulkload.input.remote.ContentChecksum;
import dev.sluice.bulkload.input.remote.StoreFileSystem;
import dev.sluice.bulkload.store.FileFaults;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.Daemons;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Checksums local input files in the background, while the run contacts the cluster and builds its set. Remote files are checksummed as the
 * build downloads them, and only the rest is downloaded here.
 */
final class FileFingerprinter implements AutoCloseable {
    private static final long PROGRESS_INTERVAL_MS = 50;

    private final StopSignal closed = new StopSignal();
    private final AtomicLong bytes = new AtomicLong();
    private final List<Path> files;
    private final List<Path> inputs;
    private final List<Map<String, Object>> versions;
    private @Nullable FutureTask<Optional<InputIdentity>> first;

    /** @param inputs what the user named: the files, or their directories */
    FileFingerprinter(List<Path> files, List<Path> inputs) {
        this.files = List.copyOf(files);
        this.inputs = inputs;
        this.versions = readVersions();
        this.first = files.stream().anyMatch(StoreFileSystem::isRemote) ? null : start(versions);
    }

    /**
     * Shows the progress, and identifies the files. If the content may have changed since this object
     * was created, it is unknown which content a build has read, and the identity is one that no other run has.
     */
    InputIdentity await(RunConsole terminal) throws IOException, StoppedException {
        if (first == null) {
            first = start(versions);
        }
        Optional<InputIdentity> identity = await(first, terminal);
        List<Map<String, Object>> now = readVersions();
        if (identity.isPresent() && (now.equals(versions) || isSameContent(identity, now, terminal))) {
            return identity.get();
        }
        terminal.warn("the input changed while it was being read, so a rerun cannot attach to this load");
        String unique = UUID.randomUUID().toString();
        return new InputIdentity(unique, unique);
    }

    /** A file that was removed after the build had opened it does not fail the run. */
    private boolean isSameContent(Optional<InputIdentity> identity, List<Map<String, Object>> now, RunConsole terminal)
            throws IOException, StoppedException {
        return !now.contains(Map.of()) && identity.equals(await(start(now), terminal));
    }

    /** The result is empty unless the files still have these versions after they were read. */
    private FutureTask<Optional<InputIdentity>> start(List<Map<String, Object>> expected) {
        bytes.set(0);
        FutureTask<Optional<InputIdentity>> task = new FutureTask<>(() -> {
            Fingerprint fingerprint = new Fingerprint(List.of());
            Fingerprint content = new Fingerprint(List.of());
            Map<Path, ContentChecksum> remote = StoreFileSystem.checksums(files, closed, bytes::addAndGet);
            for (Path file : files) {
                String name = file.toAbsolutePath().normalize().toString();
                ContentChecksum known = remote.get(file);
                if (known == null) {
                    fingerprint.addFile(name, file, content, closed, bytes::addAndGet);
                } else {
                    fingerprint.add(name);
                    fingerprint.addContent(known);
                    content.addContent(known);
                }
            }
            StoreFileSystem.requireUnchanged(inputs);
            return expected.equals(readVersions())
                    ? Optional.of(new InputIdentity(fingerprint.text(), content.text()))
                    : Optional.empty();
        });
        Daemons.create("input-fingerprint", task).start();
        return task;
    }

    private List<Map<String, Object>> readVersions() {
        return files.stream().map(FileFingerprinter::readVersion).toList();
    }

    /** Includes the status change time, because a copy can preserve the modification time. Empty for a file that cannot be read. */
    private static Map<String, Object> readVersion(Path file) {
        try {
            return Files.readAttributes(file, "unix:size,lastModifiedTime,ctime");
        } catch (IOException e) {
            if (FileFaults.isTransient(e)) {
                throw new UncheckedIOException(e);
            }
            return Map.of(); // reading the file reports the cause
        }
    }

    private Optional<InputIdentity> await(FutureTask<Optional<InputIdentity>> task, RunConsole terminal)
            throws IOException, StoppedException {
        while (true) {
            terminal.stop().throwIfStopped();
            try {
                return task.get(PROGRESS_INTERVAL_MS, TimeUnit.MILLISECONDS);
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

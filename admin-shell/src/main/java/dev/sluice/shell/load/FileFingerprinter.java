package dev.sluice.shell.load;

import dev.sluice.bulkload.input.remote.ContentChecksum;
import dev.sluice.bulkload.input.remote.StoreFileSystem;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.Daemons;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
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
    private @Nullable FutureTask<InputIdentity> running;

    FileFingerprinter(List<Path> files) {
        this.files = List.copyOf(files);
        this.running = files.stream().anyMatch(StoreFileSystem::isRemote) ? null : start();
    }

    private FutureTask<InputIdentity> start() {
        FutureTask<InputIdentity> task = new FutureTask<>(() -> {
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
            return new InputIdentity(fingerprint.text(), content.text());
        });
        Daemons.create("input-fingerprint", task).start();
        return task;
    }

    /** Shows the progress, and identifies the files. */
    InputIdentity await(RunConsole terminal) throws IOException, StoppedException {
        FutureTask<InputIdentity> task = running == null ? start() : running;
        running = task;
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

package dev.sluice.replica.load;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts consecutive crashes of this server during loads. A crash from lack of memory would otherwise repeat, so from the second crash on
 * the download concurrency is lowered until the loads that were running have ended.
 *
 * <p>A file has the count, incremented while load work runs, and the newest load's id. It is not fsynced, so a power loss may reset it.
 */
final class CrashLoopGuard {
    private static final Logger LOG = LoggerFactory.getLogger(CrashLoopGuard.class);
    private static final int BYTES_MAX = 32;
    private static final long WRITE_MS_MAX = 2_000;

    private final FileSystem files;
    private final Path file;
    private final Executor writer;
    private boolean isStale;
    private boolean isWriting;
    private int crashes;
    private int working;

    /** The newest load that had worked when the server last crashed. */
    private long suspectLoadId;

    private long newestLoadId;

    CrashLoopGuard(FileSystem files, Path file, Executor writer) {
        this.writer = writer;
        this.files = files;
        this.file = file;
        read();
        this.newestLoadId = suspectLoadId == Long.MAX_VALUE ? 0 : suspectLoadId;
        if (crashes > 1) {
            LOG.warn(
                    "The last {} runs of this server ended during bulk loads; download concurrency is reduced"
                            + " until those loads have ended",
                    crashes);
        }
    }

    synchronized int count() {
        return crashes;
    }

    /** Loads with a higher id have no part in the counted crashes. */
    synchronized long suspectLoadId() {
        return suspectLoadId;
    }

    /** Returns the download limit, halved for each crash after the first. */
    synchronized int slots(int allowed) {
        return crashes < 2 || allowed == 0 ? allowed : Math.max(1, allowed >> Math.min(crashes - 1, Integer.SIZE - 1));
    }

    void onWorkStarted(long loadId) {
        synchronized (this) {
            if (working++ > 0 && loadId <= newestLoadId) {
                return;
            }
            newestLoadId = Math.max(newestLoadId, loadId);
        }
        store();
    }

    void onWorkEnded() {
        synchronized (this) {
            if (--working > 0) {
                return;
            }
        }
        store();
    }

    /** Resets the count once the suspect loads have ended. */
    void reset() {
        synchronized (this) {
            if (crashes == 0) {
                return;
            }
            crashes = 0;
        }
        store();
    }

    /** Waits only briefly for the file, whose disk may hang while the loads on other disks can run. */
    private void store() {
        CountDownLatch done = new CountDownLatch(1);
        synchronized (this) {
            isStale = true;
            if (isWriting) {
                return;
            }
            isWriting = true;
        }
        try {
            writer.execute(() -> {
                writeWhileStale();
                done.countDown();
            });
            if (!done.await(WRITE_MS_MAX, TimeUnit.MILLISECONDS)) {
                LOG.warn("{} was not written within {} ms; the bulk loads continue", file, WRITE_MS_MAX);
            }
        } catch (RejectedExecutionException e) {
            // The server is shutting down, which must not count as a crash.
            writeWhileStale();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void writeWhileStale() {
        for (String text = nextContent(); text != null; text = nextContent()) {
            write(text);
        }
    }

    /** Empty if the file should be deleted; null if it is current. */
    private synchronized @Nullable String nextContent() {
        isWriting = isStale;
        isStale = false;
        int count = crashes + (working == 0 ? 0 : 1);
        return !isWriting ? null : count == 0 ? "" : count + " " + newestLoadId;
    }

    private void read() {
        try {
            if (!files.exists(file)) {
                return;
            }
            ByteBuffer text = ByteBuffer.allocate(BYTES_MAX);
            try (FileSystem.File opened = files.openForRead(file)) {
                opened.read(text, 0);
            }
            String[] words = US_ASCII.decode(text.flip()).toString().split(" ", 2);
            // Earlier releases stored only the count, which then ends with the first moment without a load.
            suspectLoadId = words.length == 2 ? Long.parseLong(words[1]) : Long.MAX_VALUE;
            crashes = Integer.parseInt(words[0]);
        } catch (IOException | NumberFormatException e) {
            LOG.warn("{} cannot be read: resetting the count of crashes during bulk loads", file, e);
        }
    }

    private void write(String text) {
        try {
            files.delete(file);
            if (!text.isEmpty()) {
                try (FileSystem.File created = files.create(file)) {
                    created.write(US_ASCII.encode(text), 0);
                }
            }
        } catch (IOException e) {
            LOG.warn("{} cannot be written: a crash during the current bulk loads will not be counted", file, e);
        }
    }
}

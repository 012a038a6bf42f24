package dev.sluice.replica.load;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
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

    private final FileSystem files;
    private final Path file;
    private int crashes;
    private int working;

    /** The newest load that had worked when the server last crashed. */
    private long suspectLoadId;

    private long newestLoadId;

    CrashLoopGuard(FileSystem files, Path file) {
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

    synchronized void onWorkStarted(long loadId) {
        if (working++ == 0 || loadId > newestLoadId) {
            newestLoadId = Math.max(newestLoadId, loadId);
            write(crashes + 1);
        }
    }

    synchronized void onWorkEnded() {
        if (--working == 0) {
            write(crashes);
        }
    }

    /** Resets the count once the suspect loads have ended. */
    synchronized void reset() {
        if (crashes > 0) {
            crashes = 0;
            write(working == 0 ? 0 : 1);
        }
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

    private void write(int count) {
        try {
            files.delete(file);
            if (count > 0) {
                try (FileSystem.File created = files.create(file)) {
                    created.write(US_ASCII.encode(count + " " + newestLoadId), 0);
                }
            }
        } catch (IOException e) {
            LOG.warn("{} cannot be written: a crash during the current bulk loads will not be counted", file, e);
        }
    }
}

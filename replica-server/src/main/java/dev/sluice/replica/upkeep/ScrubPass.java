package dev.sluice.replica.upkeep;

import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.engine.EngineMaintenance;
import dev.sluice.replica.engine.StoredFile;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.mutation.Mutation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass over the files of an engine and then over the log, in small steps. Files and mutations that are written after it began
 * belong to the next pass. Used by one thread at a time.
 *
 * <p>The engine verifies a file's checksums in one call, at full speed. So the file is first read into the page cache, a chunk per step: the disk
 * then sees the throttled rate, and the engine is not held open while the scrub waits.
 */
final class ScrubPass {
    private static final Logger LOG = LoggerFactory.getLogger(ScrubPass.class);
    private static final int CHUNK_BYTES = 256 << 10;

    private final FileSystem files;
    private final EngineMaintenance engine;
    private final MutationLog log;
    private final long lastDecree;
    private final Deque<StoredFile> remaining = new ArrayDeque<>();
    private boolean isListed;
    private long verifiedFile;
    private long offset;
    private long nextDecree;
    private @Nullable ByteBuffer chunk;

    /** Creates a pass that resumes after the file with the number {@code verifiedFile}. */
    ScrubPass(FileSystem files, EngineMaintenance engine, MutationLog log, long lastDecree, long verifiedFile) {
        this.files = files;
        this.engine = engine;
        this.log = log;
        this.verifiedFile = verifiedFile;
        this.lastDecree = lastDecree;
    }

    long verifiedFile() {
        return verifiedFile;
    }

    /** About how many bytes the next step reads. */
    int nextBytes() {
        StoredFile file = remaining.peekFirst();
        if (file != null) {
            return (int) Math.max(1, Math.min(CHUNK_BYTES, file.bytes() - offset));
        }
        return isListed ? CHUNK_BYTES : 1;
    }

    /** Returns true if the pass is complete. Throws what the engine or the log throws. Blocks. */
    boolean step(Runnable pause) {
        if (!isListed) {
            engine.storedFiles().stream()
                    .filter(file -> file.number() > verifiedFile)
                    .forEach(remaining::add);
            isListed = true;
            return false;
        }
        StoredFile file = remaining.peekFirst();
        if (file == null) {
            return readLog();
        }
        offset = prefetch(file) ? offset + CHUNK_BYTES : file.bytes();
        if (offset >= file.bytes()) {
            engine.verify(file.path(), pause);
            verifiedFile = remaining.removeFirst().number();
            offset = 0;
        }
        return false;
    }

    private boolean prefetch(StoredFile file) {
        if (chunk == null) {
            chunk = ByteBuffer.allocate(CHUNK_BYTES);
        }
        try (FileSystem.File opened = files.openForRead(file.path())) {
            return opened.read(chunk.clear(), offset) > 0;
        } catch (IOException e) {
            LOG.debug("{} cannot be read; the engine decides whether it is obsolete or damaged", file.path(), e);
            return false;
        }
    }

    private boolean readLog() {
        nextDecree = Math.max(nextDecree, log.firstDecree());
        if (nextDecree > lastDecree) {
            return true;
        }
        try {
            if (!log.isIndexed(nextDecree)) {
                log.indexTowards(nextDecree);
                return false;
            }
            List<Mutation> read = log.read(nextDecree, CHUNK_BYTES);
            nextDecree += read.size();
            return nextDecree > lastDecree || (read.isEmpty() && nextDecree >= log.firstDecree());
        } catch (LogException e) {
            if (nextDecree < log.firstDecree()) {
                return false; // the segment was deleted meanwhile
            }
            throw e;
        }
    }
}

package dev.sluice.bulkload.build;

import dev.sluice.common.Internal;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** The resources that the readers of all files of a build share. Thread-safe. */
@Internal
public final class ReadAhead {
    /** Leaves most of a typical limit of about 1,000 file descriptors for other uses. */
    public static final int VALUE_FILES_MAX = 64;

    /** The text of a whole file may be returned at once, and its memory then goes to other files. */
    private static final int SPARES_MAX = 64;

    private final long bytesMax;
    private final Queue<byte[]> buffers = new ArrayBlockingQueue<>(SPARES_MAX);
    private final AtomicInteger valueFiles = new AtomicInteger();

    public ReadAhead(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** The memory for files that are read before their turn. */
    public long bytesMax() {
        return bytesMax;
    }

    /** Returns a buffer whose content is undefined. */
    public byte[] takeBuffer(int length) {
        byte[] kept = buffers.poll();
        return kept == null || kept.length != length ? new byte[length] : kept;
    }

    public void returnBuffer(byte[] buffer) {
        buffers.offer(buffer);
    }

    public void dropSpares() {
        buffers.clear();
    }

    /** Whether one more file may stay open as a {@link ValueFile}. */
    public boolean tryAddValueFile() {
        return valueFiles.getAndIncrement() < VALUE_FILES_MAX;
    }
}

package dev.sluice.benchmarks.measure;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Pre-faults memory before a measurement. A virtual machine may return free memory to its host within seconds, and faulting it back in
 * costs several times as much as writing the same bytes to disk. Results would then depend on what ran before.
 *
 * <p>This class fills the page cache with files before the work starts, and deletes them just ahead of the work's demand. The kernel reuses
 * the most recently freed pages first.
 */
public final class WarmMemory implements AutoCloseable {
    private static final int FILE_BYTES = 32 << 20;
    private static final int BUFFER_BYTES = 128 << 10;
    private static final long AHEAD_BYTES = 1L << 30;
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final Path MEMORY = Path.of("/proc/meminfo");
    private static final int BEGINNING_BYTES = 128;
    private static final String FREE = "MemFree:";

    private final Path directory;
    private final Deque<Path> files = new ArrayDeque<>();
    private final Thread thread = new Thread(this::release, "warm-memory");
    private volatile long freeBytesMin;
    private volatile long cpuNanos;
    private volatile boolean isOver;

    /**
     * Fills the page cache. Does nothing if the system does not report free memory.
     *
     * @param directory a scratch directory on the disk that the work writes to; it must not exist, and is deleted on close
     * @param bytes the amount of memory that the work will touch
     */
    public WarmMemory(Path directory, long bytes) throws IOException {
        this.directory = Files.createDirectories(directory);
        for (long filled = 0; Files.exists(MEMORY) && filled < bytes; filled += FILE_BYTES) {
            Path file = directory.resolve("memory-" + files.size());
            files.add(file);
            // A sparse file fills the page cache without using the disk.
            try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
                sparse.setLength(FILE_BYTES);
            }
        }
        files.parallelStream().forEach(WarmMemory::cache);
    }

    /** Reads a file into the page cache. Some machines evict a file that has been idle for half a minute. */
    public static void cache(Path file) {
        ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
        try (FileChannel in = FileChannel.open(file)) {
            while (in.read(buffer) >= 0) {
                buffer.clear();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts releasing memory. Call it immediately before the measured work. */
    public void start() throws IOException {
        if (!files.isEmpty()) {
            freeBytesMin = freeBytes() + AHEAD_BYTES;
            releaseSome();
        }
        thread.setDaemon(true);
        thread.start();
    }

    /** Returns the CPU time of the release thread, to be subtracted from the measurement. */
    public long cpuNanos() {
        return cpuNanos;
    }

    @Override
    public void close() throws IOException {
        isOver = true;
        LockSupport.unpark(thread);
        boolean isInterrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        for (Path file : files) {
            Files.deleteIfExists(file);
        }
        Files.deleteIfExists(directory);
    }

    private void release() {
        try {
            while (!isOver && !files.isEmpty()) {
                releaseSome();
                cpuNanos = CpuTime.ofThisThreadNanos();
                LockSupport.parkNanos(INTERVAL_NANOS);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void releaseSome() throws IOException {
        while (!files.isEmpty() && freeBytes() < freeBytesMin) {
            Files.delete(files.remove());
        }
    }

    private static long freeBytes() throws IOException {
        // The line is the second one. Parsing the whole file this often would keep the JIT compiler busy during the
        // measurement.
        String text;
        try (FileInputStream in = new FileInputStream(MEMORY.toFile())) {
            text = new String(in.readNBytes(BEGINNING_BYTES), StandardCharsets.ISO_8859_1);
        }
        int from = text.indexOf(FREE);
        int to = text.indexOf(" kB", from);
        if (from < 0 || to < 0) {
            throw new IOException(MEMORY + ": has no line " + FREE);
        }
        return Long.parseLong(text.substring(from + FREE.length(), to).trim()) * 1024;
    }
}

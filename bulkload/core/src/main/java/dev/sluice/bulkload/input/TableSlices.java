package dev.sluice.bulkload.input;

import dev.sluice.bulkload.build.BlockReading;
import dev.sluice.bulkload.build.RowBlock;
import dev.sluice.bulkload.build.ValueFile;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** A table that is read in slices, several at the same time, as far as its lines are {@linkplain PlainLines plain}. */
final class TableSlices implements AutoCloseable {
    /** Rows with long values take so much less than their text; others make their block grow. */
    private static final int TEXT_BYTES_PER_BLOCK_BYTE = 8;

    private static final int READ_ON_BYTES = 4 * 1024;

    private final ValueFile file;
    private final byte lineEnd;
    private final PlainLines lines;
    private final BlockReading reading;
    private final Deque<Future<Slice>> ahead = new ArrayDeque<>();
    private final Queue<byte[]> buffers = new ConcurrentLinkedQueue<>();
    private long begun;

    /** @param from where a line begins, not the first one */
    TableSlices(ValueFile file, byte lineEnd, PlainLines lines, BlockReading reading, long from) {
        this.file = file;
        this.lineEnd = lineEnd;
        this.lines = lines;
        this.reading = reading;
        this.begun = from;
    }

    /**
     * The lines that begin in one part of the file.
     *
     * @param begin of the first
     * @param end behind the last one that could be read
     * @param stop behind the last one
     * @param lineCount that were read
     */
    record Slice(long begin, long end, long stop, long lineCount, RowBlock rows) {}

    /** The slice that has the line at that place, which must not be before an earlier one; null behind the last line. */
    @Nullable
    Slice next(long place) throws IOException {
        while (true) {
            while (ahead.size() <= reading.threads() && begun < file.size()) {
                long from = begun;
                begun = Math.min(file.size(), from - from % reading.sliceBytes() + reading.sliceBytes());
                long to = begun;
                ahead.addLast(reading.workers().submit(() -> read(from, to)));
            }
            if (ahead.isEmpty()) {
                return null;
            }
            Slice slice = await(ahead.removeFirst());
            if (slice.stop() > place) {
                return slice;
            }
        }
    }

    @Override
    public void close() throws IOException {
        ahead.forEach(slice -> slice.cancel(false));
        file.close();
    }

    private Slice read(long from, long to) throws IOException {
        byte[] kept = buffers.poll();
        byte[] text = kept == null ? new byte[2 * reading.sliceBytes() + 1] : kept;
        try {
            return read(from, to, text);
        } finally {
            buffers.add(text);
        }
    }

    private Slice read(long from, long to, byte[] text) throws IOException {
        // With the byte before, which tells whether a line begins there.
        long place = from - 1;
        int length = (int) (to - place);
        file.read(place, text, 0, length);
        int begin = Math.min(length, indexOfLineEnd(text, 0, length) + 1);
        int end = begin == length ? length : endOfLastLine(text, place, length);
        boolean isWhole = text[end - 1] == lineEnd || place + end == file.size();
        int firstBytes = reading.sliceBytes() / TEXT_BYTES_PER_BLOCK_BYTE;
        RowBlock rows = new RowBlock(file, reading.partitionCount(), firstBytes);
        PlainLines.Reader reader =
                lines.new Reader(text, begin, isWhole ? end : beginOfLastLine(text, begin, end), place, rows);
        reader.read();
        return new Slice(place + begin, place + reader.position(), place + end, reader.lines(), rows.trimmed());
    }

    /** Reads on to the end of the last line, as far as there is room. */
    private int endOfLastLine(byte[] text, long place, int length) throws IOException {
        int end = length;
        while (text[end - 1] != lineEnd && end < text.length && place + end < file.size()) {
            int more = (int) Math.min(READ_ON_BYTES, Math.min(text.length - end, file.size() - place - end));
            file.read(place + end, text, end, more);
            end = Math.min(end + more, indexOfLineEnd(text, end, end + more) + 1);
        }
        return end;
    }

    private int beginOfLastLine(byte[] text, int from, int end) {
        int begin = end;
        while (begin > from && text[begin - 1] != lineEnd) {
            begin--;
        }
        return begin;
    }

    private int indexOfLineEnd(byte[] text, int from, int to) {
        return WordSearch.indexOfEither(lineEnd, lineEnd, text, from, to);
    }

    /** Waits also when interrupted: a slice is short, and the build looks for that itself. */
    private static Slice await(Future<Slice> slice) throws IOException {
        boolean isInterrupted = false;
        try {
            while (true) {
                try {
                    return slice.get();
                } catch (InterruptedException e) {
                    isInterrupted = true;
                }
            }
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw new IllegalStateException("a slice could not be read", e.getCause());
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}

package dev.sluice.benchmarks.load;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * A TSV input file with the columns hash key, sort key and value. It has no header, its rows are unordered, and all lines have the same
 * length.
 *
 * @param lineBytes the length of a line including its terminator
 */
public record TsvInput(Path file, long rows, int lineBytes) {
    private static final int VALUE_BYTES = 1000;
    private static final int BUFFER_BYTES = 1 << 20;
    private static final byte[] LETTERS =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".getBytes(US_ASCII);
    private static final int LETTER_BITS = 6;
    private static final int LETTERS_PER_DRAW = Long.SIZE / LETTER_BITS;

    record Row(String hashKey, String sortKey, String value) {}

    /** Writes and fsyncs a file of {@code bytes}, rounded up to a full row. The content depends only on the size. */
    public static TsvInput write(Path file, long bytes, StopSignal stop) throws IOException, StoppedException {
        byte[] value = new byte[VALUE_BYTES + 1];
        value[VALUE_BYTES] = '\n';
        try (FileOutputStream target = new FileOutputStream(file.toFile());
                OutputStream out = new BufferedOutputStream(target, BUFFER_BYTES)) {
            long written = 0;
            for (long row = 0; written < bytes; row++) {
                stop.throwIfStopped();
                SplittableRandom random = new SplittableRandom(row);
                // The row number makes keys unique, and the random hash key scatters them.
                byte[] keys = String.format(Locale.ROOT, "%016x\t%08x\t", random.nextLong(), row)
                        .getBytes(US_ASCII);
                long drawn = 0;
                for (int i = 0; i < VALUE_BYTES; i++) {
                    drawn = i % LETTERS_PER_DRAW == 0 ? random.nextLong() : drawn >>> LETTER_BITS;
                    value[i] = LETTERS[(int) drawn & (LETTERS.length - 1)];
                }
                out.write(keys);
                out.write(value);
                written += keys.length + value.length;
            }
            out.flush();
            target.getFD().sync();
        }
        return of(file);
    }

    /** Opens an existing file, deriving the row count from the length of its first line. */
    public static TsvInput of(Path file) throws IOException {
        ByteArrayOutputStream first = new ByteArrayOutputStream();
        try (InputStream in = Files.newInputStream(file)) {
            byte[] beginning = in.readNBytes(BUFFER_BYTES);
            int end = 0;
            while (end < beginning.length && beginning[end] != '\n') {
                end++;
            }
            first.write(beginning, 0, end);
        }
        int lineBytes = first.size() + 1;
        long bytes = Files.size(file);
        if (bytes == 0 || bytes % lineBytes != 0) {
            throw new IOException(file + ": has " + bytes + " bytes, expected every line to have " + lineBytes
                    + " bytes, like the first");
        }
        return new TsvInput(file, bytes / lineBytes, lineBytes);
    }

    public long bytes() {
        return rows * lineBytes;
    }

    /** Returns {@code count} rows, evenly spaced through the file. */
    List<Row> sample(int count) throws IOException {
        List<Row> sample = new ArrayList<>();
        try (FileChannel in = FileChannel.open(file)) {
            for (long i = 0; i < count; i++) {
                ByteBuffer line = ByteBuffer.allocate(lineBytes - 1);
                in.read(line, rows * i / count * lineBytes);
                String[] fields = new String(line.array(), US_ASCII).split("\t", -1);
                sample.add(new Row(fields[0], fields[1], fields[2]));
            }
        }
        return sample;
    }
}

package dev.sluice.replica.engine;

import static dev.sluice.replica.engine.EngineSnapshot.RangeCursor.copy;

import dev.sluice.common.data.ValueFormat;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.SampleRowsResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Picks short runs of rows, one from each equal part of a partition, at a cost that does not depend on its size. The first rows would not
 * do: they have the shortest keys, and often the oldest entities. Equal rows give equal samples. Used once.
 */
public final class RowSample {
    private static final int RUN_ROWS = 8;
    private static final int RUNS_MAX = 256;

    /** A smaller partition is scanned, because its few blocks give no fine positions. */
    private static final int SCANNED_ROWS_MAX = 10_000;

    private static final long SCANNED_BYTES_MAX = 8 << 20;

    /** A block may always start at an entity's first field, so a run starts up to this many rows later. */
    private static final int SKIPPED_ROWS_MAX = 256;

    private static final long SKIPPED_BYTES_MAX = 64 << 10;
    private static final int RUN_KEY_BYTES_MAX = 4096;

    /** Positions are searched to within this fraction of a part. */
    private static final int STEPS_PER_PART = 8;

    private static final int SEARCHED_KEY_BYTES_MAX = 1024;

    private static final byte[] ZEROS = new byte[16];

    /** No hash key has this length. */
    private static final byte[] END = {(byte) 0xff, (byte) 0xff};

    private final ValueFormat format;
    private final int expiryNow;
    private final Random random;
    private final Map<ByteBuffer, Long> offsets = new HashMap<>();
    private long deletedRows;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record LiveRow(byte[] key, boolean isLoaded) {}

    /** Rows that have expired at {@code expiryNow} (seconds since 2016) are omitted. */
    public RowSample(ValueFormat format, int expiryNow, int partition) {
        this.format = format;
        this.expiryNow = expiryNow;
        this.random = new Random(new SplittableRandom(partition).nextLong());
    }

    /** Reports the size of each key to {@code memory} before it adds the key to the result. */
    public SampleRowsResponse take(EngineReader engine, int wantedRuns, LongConsumer memory) {
        int runs = Math.max(1, Math.min(RUNS_MAX, wantedRuns));
        List<LiveRow> sample = new ArrayList<>();
        SampleRowsResponse reply = new SampleRowsResponse();
        try (EngineSnapshot snapshot = engine.snapshot()) {
            List<LiveRow> all = engine.estimatedRows() <= SCANNED_ROWS_MAX ? scan(snapshot) : null;
            if (all == null) {
                readRuns(engine, snapshot, runs, sample);
            } else {
                pickRuns(all, runs, sample);
                reply.setIsComplete(sample.size() == all.size());
            }
        }
        sample.sort((one, other) -> Arrays.compareUnsigned(one.key, other.key));
        for (LiveRow row : sample) {
            memory.accept(row.key.length);
            (row.isLoaded ? reply.getLoaded() : reply.getWritten()).add(Blob.of(row.key));
        }
        return reply;
    }

    /** Null if the partition turns out to be large. */
    private @Nullable List<LiveRow> scan(EngineSnapshot snapshot) {
        List<LiveRow> all = new ArrayList<>();
        long rows = 0;
        long bytes = 0;
        try (EngineSnapshot.RangeCursor cursor =
                snapshot.rangeCursor(format, 0, (key, entries) -> (deletedRows += entries) > SCANNED_ROWS_MAX)) {
            for (boolean hasRow = cursor.seek(new byte[0], END); hasRow; hasRow = cursor.next()) {
                bytes += cursor.key().limit() + cursor.value().limit();
                if (++rows > SCANNED_ROWS_MAX || bytes > SCANNED_BYTES_MAX) {
                    return null;
                }
                addIfLive(cursor, all);
            }
        }
        return deletedRows > SCANNED_ROWS_MAX ? null : all;
    }

    private void pickRuns(List<LiveRow> all, int runs, List<LiveRow> sample) {
        for (int run = 0; run < runs; run++) {
            List<LiveRow> part = all.subList(all.size() * run / runs, all.size() * (run + 1) / runs);
            int start = part.isEmpty() ? 0 : random.nextInt(part.size());
            for (int i = 0, bytes = 0; i < Math.min(RUN_ROWS, part.size()) && bytes < RUN_KEY_BYTES_MAX; i++) {
                LiveRow row = part.get((start + i) % part.size());
                sample.add(row);
                bytes += row.key.length;
            }
        }
    }

    /** A run among deleted or expired rows finds nothing, because the next live rows would otherwise stand for all of them. */
    private void readRuns(EngineReader engine, EngineSnapshot snapshot, int runs, List<LiveRow> sample) {
        long partBytes = bytesBefore(engine, END) / runs;
        try (EngineSnapshot.RangeCursor cursor = snapshot.rangeCursor(format, 0, (key, entries) -> true)) {
            for (int run = 0; run < runs; run++) {
                byte[] start =
                        keyAt(engine, (long) ((run + random.nextDouble()) * partBytes), partBytes / STEPS_PER_PART);
                boolean hasRow = cursor.seek(start, END);
                long skippedBytes = 0;
                for (int left = random.nextInt(SKIPPED_ROWS_MAX);
                        hasRow && left > 0 && skippedBytes < SKIPPED_BYTES_MAX;
                        left--) {
                    skippedBytes += cursor.value().limit();
                    hasRow = cursor.next();
                }
                for (int i = 0, bytes = 0; hasRow && i < RUN_ROWS && bytes < RUN_KEY_BYTES_MAX; i++) {
                    bytes += cursor.key().limit();
                    addIfLive(cursor, sample);
                    hasRow = cursor.next();
                }
            }
        }
    }

    /** Searches the greatest key that has at most {@code offset} bytes before it, byte by byte. This reads only the files' indexes. */
    private byte[] keyAt(EngineReader engine, long offset, long tolerance) {
        byte[] key = new byte[0];
        long before = 0;
        long after = bytesBefore(engine, END);
        // Once the key has reached the end of a block, further bytes no longer narrow the range.
        while (after - before > tolerance && key.length < SEARCHED_KEY_BYTES_MAX && !isBlockEnd(key)) {
            key = Arrays.copyOf(key, key.length + 1);
            for (int bit = 0x80; bit > 0; bit >>= 1) {
                byte[] probe = key.clone();
                probe[key.length - 1] |= (byte) bit;
                long found = bytesBefore(engine, probe);
                if (found <= offset) {
                    key = probe;
                    before = found;
                } else {
                    after = found;
                }
            }
        }
        return key;
    }

    /** The search then only appends zero bytes. A longer run of them than a padded number has is no part of a key. */
    private static boolean isBlockEnd(byte[] key) {
        return key.length >= ZEROS.length
                && Arrays.equals(key, key.length - ZEROS.length, key.length, ZEROS, 0, ZEROS.length);
    }

    private long bytesBefore(EngineReader engine, byte[] key) {
        return offsets.computeIfAbsent(ByteBuffer.wrap(key), any -> engine.estimatedBytesBefore(key));
    }

    private void addIfLive(EngineSnapshot.RangeCursor cursor, List<LiveRow> rows) {
        ByteBuffer stored = cursor.value();
        byte[] header = new byte[Math.min(stored.limit(), format.headerBytes())];
        stored.get(0, header);
        if (format.isValid(header) && !format.hasExpired(header, expiryNow)) {
            rows.add(new LiveRow(copy(cursor.key()), format.timetag(header) == 0));
        }
    }
}

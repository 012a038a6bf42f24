package dev.sluice.replica.epoch;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.ReadableRows;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.wire.internal.EpochRowsReply;
import dev.sluice.wire.internal.EpochRowsRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the rows of an epoch in batches, for this replica's copy or for another member's. */
public final class EpochRows {
    private static final Logger LOG = LoggerFactory.getLogger(EpochRows.class);

    /** A batch ends with the row that reaches this size. */
    private static final int BATCH_BYTES = 256 << 10;

    private EpochRows() {}

    /**
     * Serves another member's request for a batch. Blocks.
     *
     * @param rows null if this server does not have the epoch
     */
    public static EpochRowsReply answer(@Nullable ReadableRows rows, EpochRowsRequest request) {
        if (rows == null) {
            return refusal(ErrorCode.ERR_OBJECT_NOT_FOUND);
        }
        try {
            List<RowChange> batch = read(rows, request.getFromKey());
            return new EpochRowsReply(
                    Wire.error(ErrorCode.ERR_OK),
                    batch.stream()
                            .map(row -> new dev.sluice.wire.internal.RowChange()
                                    .setKey(row.key())
                                    .setValue(row.value()))
                            .toList(),
                    checksum(request, batch));
        } catch (EngineException e) {
            LOG.warn(
                    "{}: cannot read epoch {} for another member", Wire.gpid(request.getGpid()), request.getEpoch(), e);
            return refusal(ErrorCode.ERR_FILE_OPERATION_FAILED);
        }
    }

    private static EpochRowsReply refusal(ErrorCode error) {
        return new EpochRowsReply(Wire.error(error), List.of(), 0);
    }

    /** Reads the batch that starts at the key; empty after the last row. Leaves no cursor open. Blocks. */
    static List<RowChange> read(ReadableRows rows, byte[] fromKey) {
        List<RowChange> batch = new ArrayList<>();
        long bytes = 0;
        try (EngineSnapshot snapshot = rows.snapshot();
                EngineSnapshot.Cursor cursor = snapshot.cursorOfAll()) {
            for (cursor.seek(fromKey); cursor.isValid() && bytes < BATCH_BYTES; cursor.next()) {
                RowChange row = new RowChange(cursor.key(), cursor.value());
                batch.add(row);
                bytes += bytesOf(row);
            }
        }
        return batch;
    }

    /** Extracts the batch from a member's reply. Throws if the member refused, or the rows were corrupted in transit. */
    static List<RowChange> of(EpochRowsRequest request, EpochRowsReply reply) throws IOException {
        ErrorCode error = Wire.error(reply.getErr());
        if (!error.isOk()) {
            throw new IOException(error.name());
        }
        if (!reply.isSetRows() || !reply.getRows().stream().allMatch(row -> row.isSetValue())) {
            throw new IOException("the reply is incomplete");
        }
        List<RowChange> batch = reply.getRows().stream()
                .map(row -> new RowChange(row.getKey(), row.getValue()))
                .toList();
        if (checksum(request, batch) != reply.getCrc32c()) {
            throw new IOException("the rows do not match their checksum");
        }
        return batch;
    }

    static long bytesOf(RowChange row) {
        return (long) row.key().length + Objects.requireNonNull(row.value()).length;
    }

    /** Covers the request too: a start key corrupted in transit would skip rows. */
    private static long checksum(EpochRowsRequest request, List<RowChange> batch) {
        CRC32C crc = new CRC32C();
        String requestKey = Wire.gpid(request.getGpid()) + " " + request.getEpoch() + " " + request.getFromKey().length;
        crc.update(requestKey.getBytes(StandardCharsets.UTF_8));
        crc.update(request.getFromKey());
        ByteBuffer lengths = ByteBuffer.allocate(2 * Integer.BYTES);
        for (RowChange row : batch) {
            byte[] value = Objects.requireNonNull(row.value());
            crc.update(lengths.clear()
                    .putInt(row.key().length)
                    .putInt(value.length)
                    .flip());
            crc.update(row.key());
            crc.update(value);
        }
        return crc.getValue();
    }
}

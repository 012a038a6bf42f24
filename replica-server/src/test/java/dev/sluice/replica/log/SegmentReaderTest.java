package dev.sluice.replica.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.testing.CrashableFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SegmentReaderTest {
    private static final Path DIRECTORY = Path.of("/log");
    private static final int SEGMENT = 7;

    private final FileSystem files = new CrashableFileSystem();
    private final SegmentReader reader = new SegmentReader(files, DIRECTORY);

    @BeforeEach
    void makeSegment() throws IOException {
        files.createDirectories(DIRECTORY);
        files.create(DIRECTORY.resolve(SegmentNames.of(SEGMENT))).close();
    }

    /** The read-ahead may cover a range of the segment before its records are written. */
    @Test
    void aRecordWrittenAfterItsPositionWasReadIsFound() throws IOException {
        write(1_000, new byte[1]);
        int second = write(0, SegmentFormat.dropPayload(1));
        assertThat(reader.read(SEGMENT, 0)).isEqualTo(SegmentFormat.dropPayload(1));

        write(second, SegmentFormat.dropPayload(2));
        assertThat(reader.read(SEGMENT, second)).isEqualTo(SegmentFormat.dropPayload(2));
        assertThat(reader.read(SEGMENT, 0)).isEqualTo(SegmentFormat.dropPayload(1));
    }

    @Test
    void aRecordMayExceedTheReadAhead() throws IOException {
        byte[] payload = new byte[1 << 20];
        payload[payload.length - 1] = 1;
        int next = write(write(0, SegmentFormat.dropPayload(1)), payload);
        write(next, SegmentFormat.dropPayload(2));

        int first = SegmentFormat.RECORD_HEADER_BYTES + SegmentFormat.dropPayload(1).length;
        assertThat(reader.read(SEGMENT, first)).isEqualTo(payload);
        assertThat(reader.read(SEGMENT, next)).isEqualTo(SegmentFormat.dropPayload(2));
    }

    /** After a disk error, a segment is rewritten under the same name. */
    @Test
    void aReplacedSegmentIsReopened() throws IOException {
        int second = write(0, SegmentFormat.dropPayload(1));
        assertThat(reader.read(SEGMENT, 0)).isEqualTo(SegmentFormat.dropPayload(1));

        Path segment = DIRECTORY.resolve(SegmentNames.of(SEGMENT));
        files.rename(segment, DIRECTORY.resolve("old"));
        files.create(segment).close();
        write(write(0, SegmentFormat.dropPayload(1)), SegmentFormat.dropPayload(2));
        assertThat(reader.read(SEGMENT, second)).isEqualTo(SegmentFormat.dropPayload(2));
    }

    @Test
    void damageIsNamed() throws IOException {
        int second = write(0, SegmentFormat.dropPayload(1));
        write(second, SegmentFormat.dropPayload(2));
        try (FileSystem.File file = files.open(DIRECTORY.resolve(SegmentNames.of(SEGMENT)))) {
            file.write(ByteBuffer.wrap(new byte[] {9}), second + SegmentFormat.RECORD_HEADER_BYTES);
        }
        assertThat(reader.read(SEGMENT, 0)).isEqualTo(SegmentFormat.dropPayload(1));
        assertThatThrownBy(() -> reader.read(SEGMENT, second)).hasMessageContaining("damaged at offset " + second);
    }

    /** Returns the offset of the next record. */
    private int write(int offset, byte[] payload) throws IOException {
        ByteBuffer record = ByteBuffer.allocate(SegmentFormat.RECORD_HEADER_BYTES + payload.length);
        SegmentFormat.putRecord(record, SEGMENT, offset, payload);
        try (FileSystem.File file = files.open(DIRECTORY.resolve(SegmentNames.of(SEGMENT)))) {
            file.write(record.flip(), offset);
        }
        return offset + record.limit();
    }
}

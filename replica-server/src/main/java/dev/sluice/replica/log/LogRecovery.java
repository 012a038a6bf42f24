package dev.sluice.replica.log;

import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.log.SegmentFormat.Header;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scans the segments of a log when it is opened.
 *
 * <p>A segment is fsynced before the next is created, so a crash can tear only the tail of the last segment. Unreadable data there with no
 * valid record after it was never acknowledged and is truncated. Any other unreadable data is corruption.
 */
final class LogRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

    private final FileSystem files;
    private final Path directory;
    private final DecreeIndex index = new DecreeIndex(0);
    private boolean anySegment;
    private long lastSequence;
    private int lastSegmentBytes;

    private LogRecovery(FileSystem files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    /**
     * The recovered state of a log.
     *
     * @param lastSequence the segment to append to; 0 if there is none
     * @param lastSegmentBytes the append offset in that segment
     */
    record Recovered(DecreeIndex index, long lastSequence, int lastSegmentBytes) {}

    static Recovered recover(FileSystem files, Path directory) throws IOException {
        LogRecovery recovery = new LogRecovery(files, directory);
        recovery.run();
        return new Recovered(recovery.index, recovery.lastSequence, recovery.lastSegmentBytes);
    }

    private void run() throws IOException {
        LocalizedSegments.migrate(files, directory);
        List<String> segments =
                files.list(directory).stream().filter(SegmentNames::isSegment).toList();
        for (int i = 0; i < segments.size(); i++) {
            readSegment(segments.get(i), i == segments.size() - 1);
        }
        new UnknownFiles(files, directory, anySegment ? SegmentNames.sequence(segments.get(0)) : 0).check();
    }

    private void readSegment(String name, boolean last) throws IOException {
        Path path = directory.resolve(name);
        SegmentContent content = SegmentContent.read(files, path, SegmentNames.sequence(name));
        Header header = content.header(last);
        if (header == null) {
            LOG.warn("{}: deleting the segment, because its header is torn and it contains no records", path);
            files.delete(path);
            files.syncDirectory(directory);
            return;
        }
        beginSegment(path, header);
        int end = content.readRecords(last, (payload, offset) -> indexRecord(path, header.sequence(), offset, payload));
        int size = content.bytes().limit();
        if (end < size) {
            LOG.warn("{}: truncating a torn tail of {} bytes at offset {}", path, size - end, end);
            truncate(path, end);
        }
        lastSequence = header.sequence();
        lastSegmentBytes = end;
    }

    private void beginSegment(Path path, Header header) {
        if (header.restart() || !anySegment) {
            index.restartAfter(header.baseDecree());
        } else if (header.sequence() != lastSequence + 1) {
            throw new LogException(
                    path + " follows segment " + lastSequence + ", but segment " + (lastSequence + 1) + " is missing");
        } else if (header.baseDecree() != index.lastDecree()) {
            throw new LogException(path + " starts after decree " + header.baseDecree()
                    + ", but the previous segment ends at " + index.lastDecree());
        }
        anySegment = true;
    }

    private void indexRecord(Path path, long sequence, int offset, byte[] payload) {
        long decree = SegmentFormat.decree(payload);
        switch (payload[0]) {
            case SegmentFormat.KIND_DROP_AFTER -> index.dropAfter(decree);
            case SegmentFormat.KIND_MUTATION -> {
                index.dropAfter(decree - 1);
                if (decree != index.lastDecree() + 1) {
                    throw new LogException(path + ", offset " + offset + ": decree " + decree + " follows "
                            + index.lastDecree() + ", which leaves a gap");
                }
                index.add(sequence, offset, SegmentFormat.RECORD_HEADER_BYTES + payload.length);
            }
            default -> throw new LogException(path + ", offset " + offset + ": record of unknown kind " + payload[0]);
        }
    }

    private void truncate(Path path, int size) throws IOException {
        try (FileSystem.File file = files.open(path)) {
            file.truncate(size);
            file.sync();
        }
    }
}

package dev.sluice.replica.log;

import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.log.SegmentFormat.Header;
import dev.sluice.replica.mutation.Mutation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives ASCII names to segments that a release named with the digits of its locale.
 *
 * <p>Such a release neither read nor deleted these files. After every restart it began a new log at segment 1, so a directory may hold
 * several histories: side by side in different digits, or as the higher-numbered leftovers of a longer log. Segments are therefore joined
 * into histories by their content. The one that supersedes all others becomes the log; without one, the log is damaged.
 */
final class LocalizedSegments {
    private static final Logger LOG = LoggerFactory.getLogger(LocalizedSegments.class);
    private static final String SUPERSEDED = "superseded";
    private static final char ASCII_ZERO = '0';

    private final FileSystem files;
    private final Path directory;
    private final List<Segment> segments = new ArrayList<>();
    private final List<History> histories = new ArrayList<>();

    /** @param zero identifies the script of its name */
    private record Segment(Path path, long sequence, char zero) {}

    /** Consecutive segments, each of which continues the one before it. */
    private static final class History {
        final List<Segment> segments = new ArrayList<>();
        /** False if the segment that it continues is missing, damaged or overwritten. */
        boolean hasStart;
        /** If it has a start, the engine has all mutations up to this decree. */
        long baseDecree;

        long lastDecree;
        boolean isTorn;
        byte @Nullable [] firstMutation;
        byte @Nullable [] lastMutation;

        Segment last() {
            return segments.get(segments.size() - 1);
        }

        void addRecord(byte[] payload) {
            if (payload[0] == SegmentFormat.KIND_MUTATION) {
                firstMutation = firstMutation == null ? payload : firstMutation;
                lastMutation = payload;
                lastDecree = SegmentFormat.decree(payload);
            } else {
                lastDecree = Math.min(lastDecree, SegmentFormat.decree(payload));
            }
        }

        /** The engine's decree never decreases, and neither do the ballots of consecutive mutations. */
        boolean isContinuedBy(History next, boolean isRestart) {
            if (isRestart) {
                return !isTorn && next.baseDecree > baseDecree;
            }
            Mutation first = next.firstMutation == null ? null : SegmentFormat.mutation(next.firstMutation);
            boolean isOlder = first != null
                    && first.decree() > lastDecree
                    && first.ballot().number() < lastBallot();
            return !isTorn && next.baseDecree == lastDecree && !isOlder;
        }

        void append(History next, boolean isRestart) {
            segments.addAll(next.segments);
            lastDecree = next.lastDecree;
            isTorn = next.isTorn;
            if (isRestart) {
                hasStart = true;
                baseDecree = next.baseDecree;
            }
            if (isRestart || next.lastMutation != null) {
                lastMutation = next.lastMutation;
            }
        }

        long lastBallot() {
            return lastMutation == null
                    ? 0
                    : SegmentFormat.mutation(lastMutation).ballot().number();
        }

        @Override
        public String toString() {
            return SegmentNames.nameOf(segments.get(0).path()) + " to " + SegmentNames.nameOf(last().path())
                    + " (decrees " + (baseDecree + 1) + " to " + lastDecree + ", ballot " + lastBallot() + ")";
        }
    }

    private LocalizedSegments(FileSystem files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    /** Does nothing unless a segment has a localized name. Can be repeated after a crash. */
    static void migrate(FileSystem files, Path directory) throws IOException {
        new LocalizedSegments(files, directory).run();
    }

    private void run() throws IOException {
        for (Path file : files.listPaths(directory)) {
            String name = SegmentNames.nameOf(file);
            if (SegmentNames.isSegment(name) || SegmentNames.isLocalized(name)) {
                char zero = (char) (name.charAt(0) - Character.digit(name.charAt(0), 10));
                segments.add(new Segment(file, SegmentNames.sequence(name), zero));
            }
        }
        if (segments.stream().allMatch(segment -> segment.zero() == ASCII_ZERO)) {
            return;
        }
        segments.sort(Comparator.comparingLong(Segment::sequence).thenComparingInt(Segment::zero));
        for (Segment segment : segments) {
            addToHistory(segment);
        }
        List<Segment> current = histories.isEmpty() ? List.of() : chooseHistory().segments;
        moveAside(
                segments.stream().filter(segment -> !current.contains(segment)).toList());
        for (Segment segment : current) {
            if (segment.zero() != ASCII_ZERO) {
                Path renamed = directory.resolve(SegmentNames.of(segment.sequence()));
                files.rename(segment.path(), renamed);
                files.syncDirectory(directory);
                LOG.info("Renamed {} to {}", segment.path(), renamed);
            }
        }
    }

    private void addToHistory(Segment segment) throws IOException {
        SegmentContent content = SegmentContent.read(files, segment.path(), segment.sequence());
        Header header = content.header(true);
        if (header == null) {
            return; // it has no records
        }
        History next = new History();
        next.segments.add(segment);
        next.baseDecree = header.baseDecree();
        next.lastDecree = header.baseDecree();
        next.isTorn = content.readRecords(true, (payload, offset) -> next.addRecord(payload))
                < content.bytes().limit();
        long previous = segments.stream()
                .filter(other -> other.zero() == segment.zero() && other.sequence() < segment.sequence())
                .mapToLong(Segment::sequence)
                .max()
                .orElse(0);
        for (History history : histories) {
            if (history.last().sequence() == segment.sequence() - 1
                    && (history.last().zero() == segment.zero() || previous != segment.sequence() - 1)
                    && history.isContinuedBy(next, header.restart())) {
                history.append(next, header.restart());
                return;
            }
        }
        // Only logs with ASCII names were truncated, and may therefore start at any number.
        next.hasStart = header.restart()
                || segment.sequence() == segments.get(0).sequence()
                || (segment.zero() == ASCII_ZERO && previous == 0);
        histories.add(next);
    }

    private History chooseHistory() throws IOException {
        for (History candidate : histories) {
            boolean isLatest = candidate.hasStart;
            for (History other : histories) {
                isLatest = isLatest && (other == candidate || supersedes(candidate, other));
            }
            if (isLatest) {
                return candidate;
            }
        }
        throw new LogException(directory + " has segments with localized names, from logs that are incomplete or cannot"
                + " be ordered: " + histories + ". To keep one of them, move the others out of the directory and"
                + " restart the server");
    }

    /** True if the other history's mutations are in the engine, were replaced under a higher ballot, or are in the candidate too. */
    private boolean supersedes(History candidate, History other) throws IOException {
        if (other.lastDecree <= candidate.baseDecree) {
            return true;
        }
        byte[] last = other.lastMutation;
        if (last == null) {
            return false;
        }
        if (candidate.lastBallot() > other.lastBallot()) {
            return true;
        }
        AtomicBoolean isFound = new AtomicBoolean();
        for (Segment segment : candidate.segments) {
            SegmentContent.read(files, segment.path(), segment.sequence())
                    .readRecords(true, (payload, offset) -> isFound.compareAndSet(false, Arrays.equals(payload, last)));
        }
        return isFound.get() && candidate.lastDecree >= other.lastDecree;
    }

    /** Keeps the files, because they may hold the only trace of writes that the release lost. Moves the last first, to leave no gap. */
    private void moveAside(List<Segment> superseded) throws IOException {
        Path aside = directory.resolve(SUPERSEDED);
        for (int i = superseded.size() - 1; i >= 0; i--) {
            Path file = superseded.get(i).path();
            files.createDirectories(aside);
            Path moved = aside.resolve(directory.relativize(file));
            // A crash may leave both names, and renaming a file to its own hard link does nothing.
            files.delete(moved);
            files.rename(file, moved);
            files.syncDirectory(aside);
            files.syncDirectory(directory);
            LOG.warn("Moved {} to {}: an earlier release ignored it, and started a newer log", file, aside);
        }
    }
}

package dev.sluice.replica.log;

import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.log.SegmentFormat.Header;
import dev.sluice.replica.log.SegmentWriter.Append;
import dev.sluice.replica.log.SegmentWriter.DeleteBefore;
import dev.sluice.replica.log.SegmentWriter.DiscardBefore;
import dev.sluice.replica.log.SegmentWriter.NewSegment;
import dev.sluice.replica.log.SegmentWriter.Step;
import dev.sluice.replica.mutation.Mutation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mutation log stored in segment files.
 *
 * <p>Each call assigns the positions of its records and updates the index immediately. An executor then writes all pending calls as one
 * batch. Unwritten records are read from memory. After a disk error, calls keep their positions and are written by the next retry.
 */
public final class SegmentedMutationLog implements MutationLog {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentedMutationLog.class);

    private static final Completion NOBODY = new Completion() {
        @Override
        public void onWritten() {}

        @Override
        public void onFailed(LogException error) {
            LOG.error("Truncating or resetting a mutation log failed", error);
        }
    };

    private final FileSystem files;
    private final Path directory;
    private final LogOptions options;
    private final Executor executor;
    private final Executor syncExecutor;
    private final SegmentWriter writer;
    /** Held while writing, and for closing. Never taken while {@link #lock} is held. */
    private final ReentrantLock writing = new ReentrantLock();

    /** Guards all fields below. */
    private final Object lock = new Object();

    private final DecreeIndex index;
    private final Deque<Call> calls = new ArrayDeque<>();
    /** Payloads that are not in a file yet, by position. */
    private final Map<Position, byte[]> unwritten = new HashMap<>();

    private long sequence;
    private int segmentBytes;
    private boolean scheduled;
    private boolean closed;
    /** Number of times that a restart of the log has discarded pending writes. */
    private int discardCount;
    /** A permanent failure, cleared only by a restart of the log. */
    private @Nullable LogException failure;
    /** The disk error of the last write attempt; null after a successful write. */
    private @Nullable LogException writeFailure;

    private record Position(long sequence, int offset) {}

    /** The steps of one call. {@code discardError} is the error to fail it with if a restart of the log discarded it, otherwise null. */
    private record Call(
            List<Step> steps,
            int bytes,
            boolean fsync,
            Completion done,
            @Nullable LogException discardError) {
        Call(List<Step> steps, int bytes, boolean fsync, Completion done) {
            this(steps, bytes, fsync, done, null);
        }

        Call failingWith(LogException error) {
            return new Call(List.of(), bytes, false, done, discardError == null ? error : discardError);
        }
    }

    private SegmentedMutationLog(
            FileSystem files,
            Path directory,
            LogOptions options,
            Executor executor,
            Executor syncExecutor,
            LogRecovery.Recovered recovered)
            throws IOException {
        this.files = files;
        this.directory = directory;
        this.options = options;
        this.executor = executor;
        this.syncExecutor = syncExecutor;
        index = recovered.index();
        sequence = recovered.lastSequence();
        segmentBytes = recovered.lastSegmentBytes();
        writer = new SegmentWriter(files, directory, sequence, segmentBytes, options.groupBytesMax());
    }

    /**
     * Opens the log in a directory, or creates an empty one. A torn tail is truncated; corruption before it causes a {@link LogException}
     * that names the segment and offset, now or when that part is first read.
     *
     * @param executor runs the writes; a log submits one task at a time
     */
    public static SegmentedMutationLog open(FileSystem files, Path directory, LogOptions options, Executor executor) {
        return open(files, directory, options, executor, executor);
    }

    /** Opens a log whose writes run on {@code syncExecutor} if they end with an fsync. */
    public static SegmentedMutationLog open(
            FileSystem files, Path directory, LogOptions options, Executor executor, Executor syncExecutor) {
        try {
            if (!files.isDirectory(directory)) {
                files.createDirectories(directory);
                Path parent = directory.getParent();
                if (parent != null) {
                    files.syncDirectory(parent);
                }
            }
            return new SegmentedMutationLog(
                    files,
                    directory,
                    options,
                    executor,
                    syncExecutor,
                    LogRecovery.recover(files, directory, options.scanBytes()));
        } catch (IOException e) {
            throw new LogException(directory + ": the log cannot be opened: " + e, e);
        }
    }

    @Override
    public long firstDecree() {
        synchronized (lock) {
            return index.firstDecree();
        }
    }

    @Override
    public long lastDecree() {
        synchronized (lock) {
            return index.lastDecree();
        }
    }

    @Override
    public long startOfTail(long bytes) {
        synchronized (lock) {
            return index.startOfTail(bytes);
        }
    }

    @Override
    public void append(List<Mutation> mutations, boolean fsync, Completion done) {
        List<byte[]> payloads = new ArrayList<>(mutations.size());
        for (Mutation mutation : mutations) {
            byte[] payload = SegmentFormat.payload(mutation);
            if (payload.length > options.recordBytesMax()) {
                throw new IllegalArgumentException(directory + ": mutation " + mutation.decree() + " has "
                        + payload.length + " bytes, expected up to " + options.recordBytesMax());
            }
            payloads.add(payload);
        }
        synchronized (lock) {
            requireUsable();
            requireInOrder(mutations);
            List<Step> steps = new ArrayList<>(payloads.size() + 1);
            int bytes = 0;
            for (byte[] payload : payloads) {
                int offset = place(payload, steps);
                index.dropAfter(SegmentFormat.decree(payload) - 1);
                index.add(sequence, offset, SegmentFormat.RECORD_HEADER_BYTES + payload.length);
                bytes += payload.length;
            }
            enqueue(new Call(steps, bytes, fsync, done));
        }
    }

    @Override
    public void dropAfter(long decree) {
        synchronized (lock) {
            requireUsable();
            if (decree >= index.lastDecree()) {
                return;
            }
            List<Step> steps = new ArrayList<>(2);
            byte[] payload = SegmentFormat.dropPayload(decree);
            place(payload, steps);
            index.dropAfter(decree);
            enqueue(new Call(steps, payload.length, false, NOBODY));
        }
    }

    @Override
    public void truncateBefore(long decree) {
        synchronized (lock) {
            requireUsable();
            if (decree < index.firstDecree()) {
                return;
            }
            long keep = decree <= index.lastDecree() ? index.segmentOf(decree) : sequence;
            if (!holdsBefore(keep)) {
                return;
            }
            index.dropSegmentsBefore(keep);
            enqueue(new Call(List.of(new DeleteBefore(keep)), 0, false, NOBODY));
        }
    }

    @Override
    public void restartAfter(long decree) {
        synchronized (lock) {
            LogException failed = failure == null ? writeFailure : failure;
            if (failed != null) {
                abandonPendingWrites(failed);
            }
            requireUsable();
            sequence++;
            segmentBytes = SegmentFormat.HEADER_BYTES;
            index.restartAfter(decree);
            Step begin = new NewSegment(new Header(sequence, decree, true));
            // Delete first: a failed log may end in a torn segment, which must not have a successor, or the disk may be
            // full.
            List<Step> steps = failed == null
                    ? List.of(begin, new DeleteBefore(sequence))
                    : List.of(new DiscardBefore(sequence), begin);
            enqueue(new Call(steps, 0, true, NOBODY));
        }
    }

    /** Makes the log usable again. Pending calls still fail with the error, in order. */
    private void abandonPendingWrites(LogException failed) {
        discardCount++;
        failure = null;
        writeFailure = null;
        unwritten.clear();
        List<Call> waiting = List.copyOf(calls);
        calls.clear();
        waiting.forEach(call -> calls.add(call.failingWith(failed)));
    }

    @Override
    public @Nullable LogException writeFailure() {
        synchronized (lock) {
            return writeFailure;
        }
    }

    @Override
    public void retry() {
        synchronized (lock) {
            if (writeFailure != null && !scheduled && !closed) {
                scheduled = true;
                schedule();
            }
        }
    }

    @Override
    public boolean isIndexed(long decree) {
        synchronized (lock) {
            return index.nextUnread(decree) == null;
        }
    }

    @Override
    public void indexTowards(long decree) {
        UnreadSegment unread;
        synchronized (lock) {
            unread = index.nextUnread(decree);
        }
        if (unread == null) {
            return;
        }
        // Meanwhile another thread may index the same records, or delete the segment.
        try {
            UnreadSegment.Scan scan = unread.scanEnd(files, false);
            synchronized (lock) {
                if (unread.equals(index.nextUnread(decree))) {
                    index.prepend(scan);
                }
            }
        } catch (IOException e) {
            synchronized (lock) {
                if (unread.equals(index.nextUnread(decree))) {
                    throw new LogException(unread.path() + " cannot be read: " + e, e);
                }
            }
        }
    }

    @Override
    public List<Mutation> read(long fromDecree, int bytesMax) {
        if (fromDecree >= firstDecree()) {
            indexFrom(fromDecree);
        }
        List<Mutation> mutations = new ArrayList<>();
        long bytes = 0;
        try (SegmentReader reader = new SegmentReader(files, directory)) {
            DecreeIndex.Run run = null;
            // The record that the walk through the run has reached.
            long decree = 0;
            int offset = 0;
            while (bytes < bytesMax || mutations.isEmpty()) {
                long wanted = fromDecree + mutations.size();
                byte[] payload;
                synchronized (lock) {
                    if (!index.contains(wanted)) {
                        break;
                    }
                    DecreeIndex.Run current = index.runOf(wanted);
                    if (run == null || !current.equals(run)) {
                        run = current;
                        decree = current.firstDecree();
                        offset = current.offset();
                    }
                    payload = unwritten.get(new Position(run.sequence(), offset));
                }
                if (payload == null) {
                    payload = reader.read(run.sequence(), offset);
                }
                if (decree == wanted) {
                    mutations.add(SegmentFormat.mutation(payload));
                    bytes += payload.length;
                }
                decree++;
                offset += SegmentFormat.RECORD_HEADER_BYTES + payload.length;
            }
        }
        return mutations;
    }

    /** Writes and completes the pending appends on this thread, then closes. Appends that cannot be written fail. */
    @Override
    public void close() {
        synchronized (lock) {
            closed = true;
        }
        writing.lock();
        try {
            while (writeGroup()) {
                // until nothing is left
            }
            failWaiting();
            writer.close();
        } catch (IOException e) {
            LOG.warn("{}: a segment could not be closed", directory, e);
        } finally {
            writing.unlock();
        }
    }

    private void failWaiting() {
        List<Call> waiting;
        LogException error;
        synchronized (lock) {
            error = writeFailure;
            waiting = List.copyOf(calls);
            calls.clear();
        }
        if (error != null) {
            waiting.forEach(call -> complete(call.done(), call.discardError() == null ? error : call.discardError()));
        }
    }

    /** Assigns a record the next position and adds the steps that write it. Must be called before the index is updated. */
    private int place(byte[] payload, List<Step> steps) {
        if (sequence == 0 || segmentBytes >= options.segmentBytesMax()) {
            sequence++;
            segmentBytes = SegmentFormat.HEADER_BYTES;
            steps.add(new NewSegment(new Header(sequence, index.lastDecree(), false)));
        }
        int offset = segmentBytes;
        segmentBytes += SegmentFormat.RECORD_HEADER_BYTES + payload.length;
        unwritten.put(new Position(sequence, offset), payload);
        steps.add(new Append(sequence, offset, payload));
        return offset;
    }

    private boolean holdsBefore(long keepSequence) {
        return firstSequence() < keepSequence;
    }

    private long firstSequence() {
        return index.firstDecree() <= index.lastDecree() ? index.segmentOf(index.firstDecree()) : 0;
    }

    private void requireInOrder(List<Mutation> mutations) {
        long expected = index.lastDecree() + 1;
        for (int i = 0; i < mutations.size(); i++) {
            long decree = mutations.get(i).decree();
            if (i == 0 ? decree > expected || decree < 1 : decree != expected) {
                throw new IllegalArgumentException(
                        directory + ": cannot append decree " + decree + ", expected " + expected);
            }
            expected = decree + 1;
        }
    }

    private void requireUsable() {
        if (failure != null) {
            throw new LogException(
                    directory + ": the log is unusable after an earlier failure: " + failure.getMessage(), failure);
        }
        if (closed) {
            throw new LogException(directory + ": the log is closed");
        }
    }

    private void enqueue(Call call) {
        calls.add(call);
        if (!scheduled) {
            scheduled = true;
            schedule();
        }
    }

    private void schedule() {
        boolean syncs = false;
        synchronized (lock) {
            for (Call call : calls) {
                syncs |= call.fsync();
            }
        }
        try {
            (syncs ? syncExecutor : executor).execute(this::writeAndReschedule);
        } catch (RejectedExecutionException e) {
            failure = new LogException(directory + ": the log's writer thread has stopped", e);
            throw failure;
        }
    }

    private void writeAndReschedule() {
        boolean more;
        writing.lock();
        try {
            more = writeGroup();
        } finally {
            writing.unlock();
        }
        if (more && staysScheduled()) {
            schedule();
        }
    }

    /** A task without calls would wake a thread for nothing, and count as a fast write in the disk's latency. */
    private boolean staysScheduled() {
        synchronized (lock) {
            scheduled = !calls.isEmpty();
            return scheduled;
        }
    }

    /** Writes one batch of pending calls. Returns false if there were none or they stalled on a disk error. */
    private boolean writeGroup() {
        List<Call> group = new ArrayList<>();
        LogException error;
        int discardCountBefore;
        synchronized (lock) {
            int bytes = 0;
            while (!calls.isEmpty() && bytes < options.groupBytesMax()) {
                Call call = calls.remove();
                bytes += call.bytes();
                group.add(call);
            }
            if (group.isEmpty()) {
                scheduled = false;
                return false;
            }
            error = failure;
            discardCountBefore = discardCount;
        }
        if (error == null) {
            try {
                write(group);
            } catch (IOException e) {
                return !waitsForDisk(
                        group, discardCountBefore, new LogException(directory + ": writing the log failed: " + e, e));
            } catch (LogException e) {
                synchronized (lock) {
                    failure = e;
                }
                error = e;
            }
        }
        for (Call call : group) {
            complete(call.done(), call.discardError() == null ? error : call.discardError());
        }
        return true;
    }

    /** Requeues the calls after a disk error. Returns false if a restart discarded them meanwhile, since later calls may free space. */
    private boolean waitsForDisk(List<Call> group, int discardCountBefore, LogException error) {
        synchronized (lock) {
            boolean waits = discardCount == discardCountBefore;
            for (int i = group.size() - 1; i >= 0; i--) {
                calls.addFirst(waits ? group.get(i) : group.get(i).failingWith(error));
            }
            if (waits) {
                writeFailure = error;
                scheduled = false;
            }
            return waits;
        }
    }

    private void write(List<Call> group) throws IOException {
        writer.recover();
        boolean fsync = false;
        for (Call call : group) {
            for (Step step : call.steps()) {
                writer.perform(step);
            }
            fsync |= call.fsync();
        }
        writer.flush(fsync);
        synchronized (lock) {
            for (Call call : group) {
                for (Step step : call.steps()) {
                    if (step instanceof Append append) {
                        unwritten.remove(new Position(append.sequence(), append.offset()));
                    }
                }
            }
            writeFailure = null;
        }
    }

    private void complete(Completion done, @Nullable LogException error) {
        try {
            if (error == null) {
                done.onWritten();
            } else {
                done.onFailed(error);
            }
        } catch (RuntimeException e) {
            LOG.error("{}: a mutation log callback failed", directory, e);
        }
    }
}

package dev.sluice.replica.checkpoint;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineReader;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.wire.internal.CheckpointOrder;
import dev.sluice.wire.internal.CheckpointPhase;
import dev.sluice.wire.internal.CheckpointReport;
import dev.sluice.wire.internal.WriteTally;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one replica's part of an app checkpoint, for as long as the leader orders it. Confined to the replica's event loop.
 *
 * <p>Every member has prepared every acknowledged write. The snapshot is therefore taken once this replica has applied everything that it
 * had prepared when the order arrived.
 */
public final class PartitionCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionCheckpoint.class);
    private static final long REPORT_MS = 1_000;

    private final Gpid gpid;
    private final EventLoop loop;
    private final Path directory;
    private final NodeCheckpoints node;
    private final AgreedClock clock;
    private final LongSupplier rowChanges;
    private final Supplier<Optional<WriteTally>> currentTally;
    private final Runnable onReportChanged;
    private @Nullable CheckpointOrder order;
    private @Nullable UploadAttempt attempt;
    /** The rows that the attempt reads. */
    private @Nullable RowsVersion written;

    /** Taken before the attempt's snapshot, so that it counts no write that the checkpoint lacks. */
    private Optional<WriteTally> tally = Optional.empty();

    private @Nullable CompletedUpload last;
    private @Nullable RowsVersion lastRows;
    /** The snapshot must include all mutations up to this decree. */
    private long decree;

    private long reportedMs;

    /**
     * Creates an idle instance.
     *
     * @param directory for temporary files
     * @param rowChanges grows with every write and publish that is applied
     * @param onReportChanged runs on the loop when {@link #report} has changed
     */
    public PartitionCheckpoint(
            Gpid gpid,
            EventLoop loop,
            Path directory,
            NodeCheckpoints node,
            AgreedClock clock,
            LongSupplier rowChanges,
            Supplier<Optional<WriteTally>> currentTally,
            Runnable onReportChanged) {
        this.gpid = gpid;
        this.loop = loop;
        this.directory = directory;
        this.node = node;
        this.clock = clock;
        this.rowChanges = rowChanges;
        this.currentTally = currentTally;
        this.onReportChanged = onReportChanged;
    }

    /**
     * Handles the leader's current order; null if there is none.
     *
     * @param preparedDecree the last decree that may have been acknowledged to a client
     */
    public void onOrder(@Nullable CheckpointOrder wanted, long preparedDecree) {
        CheckpointOrder before = order;
        order = wanted;
        if (wanted == null) {
            end();
        } else if (before == null
                || before.getEpoch() != wanted.getEpoch()
                || (!isWritten() && (wanted.isPaused() || wanted.getAttempt() > before.getAttempt()))) {
            end();
            decree = preparedDecree;
        }
    }

    private boolean isWritten() {
        return attempt != null && attempt.report().getPhase() == CheckpointPhase.WRITTEN;
    }

    /**
     * Starts the upload once the required mutations are applied, and reports progress periodically.
     *
     * @param preparedDecree the last decree that may have been acknowledged to a client
     * @param engine null while unavailable; an unfinished attempt restarts if the engine is replaced
     */
    @SuppressWarnings("ReferenceEquality")
    public void onTick(@Nullable EngineReader engine, long appliedDecree, long preparedDecree) {
        // A new primary may drop what was prepared and never acknowledged.
        decree = Math.min(decree, preparedDecree);
        if (lastRows != null && lastRows.engine() != engine) {
            last = null;
            lastRows = null;
        }
        CheckpointOrder wanted = order;
        if (wanted == null) {
            return;
        }
        if (attempt != null
                && written != null
                && written.engine() != engine
                && attempt.report().getPhase() != CheckpointPhase.WRITTEN) {
            end();
        }
        if (attempt == null && engine != null && appliedDecree >= decree && mayStart(wanted)) {
            begin(wanted, engine);
        } else if (attempt != null && attempt.report().getPhase() == CheckpointPhase.WAITING) {
            node.slots().review();
            if (attempt.failIfBlocked()) {
                notifyProgress();
            }
        } else if (attempt != null
                && attempt.report().getPhase() == CheckpointPhase.WRITING
                && loop.nowMs() - reportedMs >= REPORT_MS) {
            notifyProgress();
        }
    }

    private static boolean mayStart(CheckpointOrder order) {
        return !order.isPaused() && (order.isMarked() || !order.isSetMarked());
    }

    private void begin(CheckpointOrder wanted, EngineReader engine) {
        RowsVersion rows = new RowsVersion(engine, rowChanges.getAsLong());
        UploadAttempt next;
        try {
            tally = currentTally.get();
            long rowsTotal = engine.estimatedRows();
            next = new UploadAttempt(
                    gpid,
                    wanted,
                    engine.snapshot(),
                    rowsTotal,
                    rows.equals(lastRows) ? last : null,
                    directory,
                    node,
                    clock,
                    () -> loop.execute(this::notifyProgress));
        } catch (EngineException e) {
            LOG.warn("{}: cannot read the replica for an app checkpoint yet: {}", gpid, e.getMessage());
            return;
        }
        next.start();
        attempt = next;
        written = rows;
        notifyProgress();
    }

    private void notifyProgress() {
        reportedMs = loop.nowMs();
        onReportChanged.run();
    }

    /** Returns the progress; null if there is no order or the upload has not started. */
    public @Nullable CheckpointReport report() {
        UploadAttempt now = attempt;
        if (now == null || order == null) {
            return null;
        }
        // A new leader restarts the attempt numbers, so report the running attempt under the number in its order.
        CheckpointReport report = now.report().setAttempt(order.getAttempt());
        tally.ifPresent(report::setTally);
        return report;
    }

    private void end() {
        if (attempt != null) {
            if (attempt.completed() != null) {
                last = attempt.completed();
                lastRows = written;
            }
            attempt.stop();
            attempt = null;
            written = null;
        }
    }

    /** Stops the upload when the replica closes. */
    public void close() {
        order = null;
        end();
    }

    /** Equal versions have equal rows. */
    private record RowsVersion(EngineReader engine, long changes) {}
}

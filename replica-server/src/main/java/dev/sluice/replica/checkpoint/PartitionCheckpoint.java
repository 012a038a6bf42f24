package dev.sluice.replica.checkpoint;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.wire.internal.SaveOrder;
import dev.sluice.wire.internal.SavePhase;
import dev.sluice.wire.internal.SaveReport;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of one replica in a checkpoint of its app, while the leader wants it to write its rows. Belongs to the replica's event
 * loop.
 *
 * <p>What clients were told is written has been prepared by every member. So the rows are those after all that this one had
 * prepared when it heard of the checkpoint.
 */
public final class PartitionCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionCheckpoint.class);
    private static final long REPORT_MS = 1_000;

    private final Gpid gpid;
    private final EventLoop loop;
    private final Path directory;
    private final NodeCheckpoints node;
    private final AgreedClock clock;
    private final Runnable onNews;
    private @Nullable SaveOrder order;
    private @Nullable UploadAttempt attempt;
    private @Nullable Engine written;
    /** The rows are to have all up to here. */
    private long decree;

    private long reportedMs;

    /**
     * Nothing to do yet.
     *
     * @param directory for what is on its way
     * @param onNews on the loop, when {@link #report} is another one
     */
    public PartitionCheckpoint(
            Gpid gpid, EventLoop loop, Path directory, NodeCheckpoints node, AgreedClock clock, Runnable onNews) {
        this.gpid = gpid;
        this.loop = loop;
        this.directory = directory;
        this.node = node;
        this.clock = clock;
        this.onNews = onNews;
    }

    /**
     * What the leader wants now; null if it wants nothing.
     *
     * @param preparedDecree the last that this replica has taken
     */
    public void onOrder(@Nullable SaveOrder wanted, long preparedDecree) {
        SaveOrder before = order;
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
        return attempt != null && attempt.report().getPhase() == SavePhase.WRITTEN;
    }

    /**
     * Begins once the rows are there, and tells from time to time how far it is.
     *
     * @param preparedDecree the last that this replica has taken
     * @param engine null while there is none to read from; an attempt on one that has gone begins anew
     */
    public void onTick(@Nullable Engine engine, long appliedDecree, long preparedDecree) {
        // A new primary may drop what was prepared and never acknowledged.
        decree = Math.min(decree, preparedDecree);
        SaveOrder wanted = order;
        if (wanted == null) {
            return;
        }
        if (attempt != null && written != engine && attempt.report().getPhase() != SavePhase.WRITTEN) {
            end();
        }
        if (attempt == null && engine != null && appliedDecree >= decree && mayStart(wanted)) {
            begin(wanted, engine);
        } else if (attempt != null && attempt.report().getPhase() == SavePhase.WAITING) {
            node.slots().review();
            if (attempt.failIfBlocked()) {
                tell();
            }
        } else if (attempt != null
                && attempt.report().getPhase() == SavePhase.WRITING
                && loop.nowMs() - reportedMs >= REPORT_MS) {
            tell();
        }
    }

    private static boolean mayStart(SaveOrder order) {
        return !order.isPaused() && (order.isMarked() || !order.isSetMarked());
    }

    private void begin(SaveOrder wanted, Engine engine) {
        UploadAttempt next;
        try {
            long rowsTotal = engine.rowsGuess();
            next = new UploadAttempt(
                    gpid, wanted, engine.snapshot(), rowsTotal, directory, node, clock, () -> loop.execute(this::tell));
        } catch (EngineException e) {
            LOG.warn("{}: cannot be read for a checkpoint yet: {}", gpid, e.getMessage());
            return;
        }
        next.start();
        attempt = next;
        written = engine;
        tell();
    }

    private void tell() {
        reportedMs = loop.nowMs();
        onNews.run();
    }

    /** How far it is; null if nothing is wanted, or nothing has begun. */
    public @Nullable SaveReport report() {
        UploadAttempt now = attempt;
        // A new leader counts attempts anew, and means the one that goes on.
        return now == null || order == null ? null : now.report().setAttempt(order.getAttempt());
    }

    private void end() {
        if (attempt != null) {
            attempt.stop();
            attempt = null;
            written = null;
        }
    }

    /** The replica closes. */
    public void close() {
        order = null;
        end();
    }
}

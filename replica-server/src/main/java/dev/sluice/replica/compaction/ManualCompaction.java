package dev.sluice.replica.compaction;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.EngineCompaction;
import dev.sluice.replica.engine.EngineCompaction.CompactionMark;
import dev.sluice.replica.engine.EngineException;
import java.io.IOException;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts a replica when its app's envs request it. Each member compacts independently, since files are not replicated. Completion is
 * recorded in the engine, so that a restart does not repeat the work. Confined to the replica's event loop, except for {@link #view}.
 */
public final class ManualCompaction {
    private static final Logger LOG = LoggerFactory.getLogger(ManualCompaction.class);
    private static final long INTERVAL_MS = 1_000;
    private static final long RETRY_MS = 60_000;
    private static final String LATER = ", and will be retried if it is still requested";

    private final Gpid gpid;
    private final EventLoop loop;
    private final CompactionSlots turns;
    private final CompactionSpace space;
    private final Settings settings;
    private final Runnable onFinished;
    private Map<String, String> envs = Map.of();
    private CompactionEnvs wanted = CompactionEnvs.of(envs);
    /** A periodic compaction became due and has not run yet. */
    private boolean periodicWaits;

    private boolean running;
    private long nextAtMs;
    private long notBeforeMs;
    /** The last compaction that this process ran, and its duration. */
    private CompactionMark done = CompactionMark.NONE;

    private long doneTookMs;
    private volatile CompactionView view = CompactionView.NONE;

    /**
     * The server's settings for manual compactions.
     *
     * @param minIntervalSeconds minimum time from the end of a replica's compaction to the start of its next
     * @param zone the time zone of the periodic times
     */
    public record Settings(int minIntervalSeconds, ZoneId zone) {}

    /** Creates the scheduler; {@code onFinished} runs on the loop when {@link #view} shows a newly completed compaction. */
    public ManualCompaction(
            Gpid gpid,
            EventLoop loop,
            CompactionSlots turns,
            CompactionSpace space,
            Settings settings,
            Runnable onFinished) {
        this.gpid = gpid;
        this.loop = loop;
        this.turns = turns;
        this.space = space;
        this.settings = settings;
        this.onFinished = onFinished;
    }

    public boolean isRunning() {
        return running;
    }

    /** The progress as of the last tick. Thread-safe. */
    public CompactionView view() {
        return view;
    }

    /**
     * Starts a compaction if one is due.
     *
     * @param envsNow the app's current envs
     * @param mayBegin false keeps a due compaction queued, for example on a learner or a nearly full disk
     */
    public void onTick(EngineCompaction engine, Map<String, String> envsNow, boolean mayBegin) {
        if (running || loop.nowMs() < nextAtMs) {
            return;
        }
        nextAtMs = loop.nowMs() + INTERVAL_MS;
        if (!envsNow.equals(envs)) {
            envs = Map.copyOf(envsNow);
            wanted = CompactionEnvs.of(envs);
        }
        CompactionMark last = engine.lastCompaction();
        boolean hasChanged = !last.equals(view.last());
        CompactionOrder order = order(last);
        if (order == null) {
            updateView(last, 0, 0);
        } else {
            long queuedAtMs = view.queuedAtMs() == 0 ? loop.wallMs() : view.queuedAtMs();
            running = mayBegin && hasMinIntervalElapsed(last) && begin(engine, order, wanted.onceTrigger());
            updateView(last, queuedAtMs, running ? loop.wallMs() : 0);
        }
        if (hasChanged) {
            onFinished.run();
        }
    }

    private void updateView(CompactionMark last, long queuedAtMs, long startedAtMs) {
        view = new CompactionView(last, last.equals(done) ? doneTookMs : 0, queuedAtMs, startedAtMs);
    }

    /** Returns the due compaction, if any. A periodic one stays due until it has run. */
    private @Nullable CompactionOrder order(CompactionMark last) {
        CompactionOrder order = wanted.due(last, loop.wallMs() / 1000, settings.zone())
                .or(() -> periodicWaits ? wanted.stillDue() : Optional.empty())
                .orElse(null);
        periodicWaits = order != null && order.isPeriodic();
        return order;
    }

    /** Checks the minimum interval. A completion time in the future was recorded by another clock, and is ignored. */
    private boolean hasMinIntervalElapsed(CompactionMark last) {
        long restedSeconds = loop.wallMs() / 1000 - last.finishedAtSeconds();
        return loop.nowMs() >= notBeforeMs && (restedSeconds < 0 || restedSeconds >= settings.minIntervalSeconds());
    }

    private boolean begin(EngineCompaction engine, CompactionOrder order, long trigger) {
        return turns.tryStart(order.concurrentMax(), () -> {
            CompactionMark mark = null;
            try {
                mark = compact(engine, order, trigger);
            } finally {
                CompactionMark recorded = mark;
                loop.execute(() -> onEnded(recorded));
            }
        });
    }

    /** Runs on a compaction thread. Returns null on failure. */
    private @Nullable CompactionMark compact(EngineCompaction engine, CompactionOrder order, long trigger) {
        try {
            space.require(engine.compactionBytes(order.rewritesLast()));
            LOG.info("{}: manual compaction started: {}", gpid, order);
            engine.compact(order.targetLevel(), order.rewritesLast());
            CompactionMark mark = new CompactionMark(trigger, Math.max(1, loop.wallMs() / 1000));
            engine.recordCompaction(mark);
            return mark;
        } catch (EngineException e) {
            if (e.kind() == EngineException.Kind.OTHER) { // most likely cancelled
                LOG.warn("{}: manual compaction did not complete{}: {}", gpid, LATER, e.getMessage());
            } else {
                LOG.warn("{}: manual compaction did not complete{}", gpid, LATER, e);
            }
            return null;
        } catch (IOException e) {
            LOG.warn("{}: manual compaction did not complete{}: {}", gpid, LATER, e.getMessage());
            return null;
        }
    }

    private void onEnded(@Nullable CompactionMark recorded) {
        running = false;
        if (recorded == null) {
            notBeforeMs = loop.nowMs() + RETRY_MS;
        } else {
            periodicWaits = false;
            done = recorded;
            doneTookMs = Math.max(1, loop.wallMs() - view.startedAtMs());
            LOG.info("{}: manual compaction finished in {} ms", gpid, doneTookMs);
        }
        updateView(view.last(), view.queuedAtMs(), 0);
        nextAtMs = loop.nowMs();
    }
}

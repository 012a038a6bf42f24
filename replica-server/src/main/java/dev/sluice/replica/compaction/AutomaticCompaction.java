package dev.sluice.replica.compaction;

import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.EngineCompaction;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.throttle.CpuBudget;
import dev.sluice.replica.throttle.Pacer;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts a replica whenever its engine reports wasted space. It shares the server's compaction slots with manual compactions. Confined to
 * the replica's event loop.
 */
public final class AutomaticCompaction {
    private static final Logger LOG = LoggerFactory.getLogger(AutomaticCompaction.class);
    private static final long INTERVAL_MS = 10_000;
    private static final long FAILURE_RETRY_MS = 60_000;
    /** The pause after a compaction, as a multiple of its duration: a busy replica spends at most a fifth of its time on this. */
    private static final int PAUSE_FACTOR = 4;

    private final Gpid gpid;
    private final EventLoop loop;
    private final Executor scans;
    private final CpuBudget cpu;
    private final CompactionSlots turns;
    private final CompactionSpace space;
    private boolean examining;
    private boolean running;
    private long nextAtMs;

    /** What the last examination found, until a slot is free; null if nothing. */
    private @Nullable String waste;

    /** Creates the scheduler; {@code scans} runs blocking I/O on the replica's disk. */
    public AutomaticCompaction(
            Gpid gpid, EventLoop loop, Executor scans, CpuBudget cpu, CompactionSlots turns, CompactionSpace space) {
        this.gpid = gpid;
        this.loop = loop;
        this.scans = scans;
        this.cpu = cpu;
        this.turns = turns;
        this.space = space;
        // Replicas that start together are not examined together.
        nextAtMs = loop.nowMs() + INTERVAL_MS + Math.floorMod(gpid.hashCode() * 7919L, INTERVAL_MS);
    }

    /** An engine runs one compaction at a time. */
    public boolean isRunning() {
        return running;
    }

    /** To be called only while the replica may be compacted. */
    public void onTick(EngineCompaction engine) {
        if (examining || running) {
            return;
        }
        String found = waste;
        if (loop.nowMs() >= nextAtMs) {
            examining = true;
            scans.execute(() -> examine(engine));
        } else if (found != null && turns.tryStart(Integer.MAX_VALUE, () -> compact(engine, found))) {
            running = true;
            waste = null;
        }
    }

    /** On the scan pool. The search may read a whole file. It holds the engine meanwhile, so it pays afterward. */
    private void examine(EngineCompaction engine) {
        String found = null;
        long pauseMs = FAILURE_RETRY_MS;
        try {
            try (Pacer ignored = cpu.begin(CpuBudget.Work.SCAN, new StopSignal())) {
                found = engine.findWaste().orElse(null);
            }
            pauseMs = Math.max(INTERVAL_MS, cpu.delayMs(CpuBudget.Work.SCAN));
        } catch (EngineException e) {
            report(e);
        } finally {
            finishAndPause(pauseMs, found);
        }
    }

    /** On a compaction thread. */
    private void compact(EngineCompaction engine, String reason) {
        long beganMs = loop.nowMs();
        long pauseMs = FAILURE_RETRY_MS;
        try {
            space.require(engine.compactionBytes(true));
            engine.compact(EngineCompaction.ANY_LEVEL, true);
            long tookMs = loop.nowMs() - beganMs;
            LOG.info("{}: compacted in {} ms, because {}", gpid, tookMs, reason);
            pauseMs = Math.max(INTERVAL_MS, PAUSE_FACTOR * tookMs);
        } catch (EngineException e) {
            report(e);
        } catch (IOException e) {
            LOG.warn("{}: automatic compaction is postponed: {}", gpid, e.getMessage());
        } finally {
            finishAndPause(pauseMs, null);
        }
    }

    private void finishAndPause(long pauseMs, @Nullable String found) {
        loop.execute(() -> {
            examining = false;
            running = false;
            waste = found;
            nextAtMs = loop.nowMs() + pauseMs;
        });
    }

    private void report(EngineException failure) {
        if (failure.kind() == EngineException.Kind.OTHER) { // the engine was closed, or a load replaced its rows
            LOG.info("{}: automatic compaction stopped: {}", gpid, failure.getMessage());
        } else {
            LOG.warn("{}: automatic compaction failed and will be retried", gpid, failure);
        }
    }
}

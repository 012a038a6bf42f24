package dev.sluice.replica.upkeep;

import dev.sluice.bulkload.table.TableMetadata;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.Gpid;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineMaintenance;
import dev.sluice.replica.engine.EngineReader;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.storage.Applier;
import dev.sluice.replica.storage.CorruptionReportingEngine;
import dev.sluice.replica.storage.EngineSlot;
import dev.sluice.replica.storage.ReplicaSettings;
import dev.sluice.replica.throttle.CpuBudget;
import dev.sluice.replica.throttle.Pacer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes expired rows from a member's engine in the background. It scans in small steps, and removes the rows between two mutations if
 * they are still expired. It reads nothing while the engine knows that no row has expired.
 *
 * <p>Each member does this independently: expired rows are invisible, so nothing is replicated. Rows are kept for a grace period after they
 * expire, to tolerate clock skew. The scan uses the {@link AgreedClock}, pauses while the clocks disagree, and resumes after a restart.
 */
final class ExpiredRowCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(ExpiredRowCleaner.class);
    /** Each step reads its first blocks again, because they are not cached. */
    private static final int ROWS_PER_STEP_MAX = 10_000;
    /** All replicas take their first step before the budget can delay them. */
    private static final int ROWS_OF_FIRST_STEP = 1_000;

    private static final int BYTES_PER_STEP_MAX = 1 << 20;
    private static final int REMOVED_PER_STEP_MAX = 200;
    private static final long START_SPREAD_MS = 2_000;
    private static final long RETRY_MS = 1_000;
    /** Each save may flush a small file. The first comes early, so that even short runs of the server make progress. */
    private static final long SAVE_MS = 30_000;

    private static final long FIRST_SAVE_MS = 5_000;
    private static final byte[] BEGINNING = new byte[0];

    private final Gpid gpid;
    private final EventLoop loop;
    private final Executor maintenance;
    private final EngineSlot slot;
    private final Applier applier;
    private final ReplicaSettings.Expiry settings;
    private final AgreedClock clock;
    private final MaintenanceProgress progress;
    private final ExpiryScanBudget budget;
    private final CpuBudget cpu;
    /** Null until the first step, which resumes at the saved position. */
    private byte @Nullable [] position;

    private long nextAtMs;
    private long saveAtMs;
    private boolean isMember;
    private volatile boolean keepsKeys;
    private volatile ValueFormat format = ValueFormat.V1;
    private boolean working;
    private boolean needsFlush;
    private volatile boolean closed;
    /** This scan began before a restart, so it says nothing about all rows. */
    private volatile boolean isResumed;

    private long removed;
    /** The earliest expiry that this scan has seen, including removed rows, whose keys the engine may have kept. */
    private long firstSeen = TableMetadata.NO_EXPIRY;

    /** The result of one step. {@code next} is the key to resume at, or null at the end. */
    @SuppressWarnings("ArrayRecordComponent") // keys are never compared
    record Found(List<byte[]> expired, int rows, long bytes, long firstExpiry, byte @Nullable [] next) {}

    ExpiredRowCleaner(
            Gpid gpid,
            EventLoop loop,
            AgreedClock clock,
            Executor maintenance,
            EngineSlot slot,
            Applier applier,
            MaintenanceProgress progress,
            ReplicaSettings.Expiry settings,
            ExpiryScanBudget budget,
            CpuBudget cpu) {
        this.cpu = cpu;
        this.budget = budget;
        this.gpid = gpid;
        this.loop = loop;
        this.clock = clock;
        this.maintenance = maintenance;
        this.slot = slot;
        this.applier = applier;
        this.progress = progress;
        this.settings = settings;
        // Replicas start at different moments, but all soon: the server may restart before an interval is over.
        long spreadMs = Math.max(1, Math.min(settings.intervalMs(), START_SPREAD_MS));
        this.nextAtMs = loop.nowMs() + Math.floorMod(gpid.hashCode(), spreadMs);
        this.saveAtMs = loop.nowMs() + FIRST_SAVE_MS;
    }

    /** Advances the scan. With {@code allowsBehind}, the engine keeps the key of an expired row and removes only its data. */
    void onTick(RoleName role, boolean allowsBehind, ValueFormat ofApp) {
        format = ofApp;
        keepsKeys = allowsBehind;
        isMember = role == RoleName.PRIMARY || role == RoleName.SECONDARY;
        step();
    }

    void close() {
        closed = true;
    }

    /** Rows are removed only between two mutations, and not while mutations wait for the engine. */
    private boolean mayWork() {
        return isMember && !closed && !slot.isVacant() && !applier.isPublishing() && !applier.isBehind();
    }

    private void step() {
        if (settings.intervalMs() == 0 || working || loop.nowMs() < nextAtMs || !mayWork()) {
            return;
        }
        OptionalInt expiryNow = expiryNow();
        if (expiryNow.isEmpty() || firstExpiry(slot.watched()) > Integer.toUnsignedLong(expiryNow.getAsInt())) {
            return;
        }
        working = true;
        CorruptionReportingEngine engine = slot.watched();
        byte @Nullable [] from = position;
        long startedAtMs = loop.nowMs();
        int rowsMax = Math.min(from == null ? ROWS_OF_FIRST_STEP : ROWS_PER_STEP_MAX, settings.rowsPerSecondMax());
        if (from == null || from.length == 0) {
            engine.beginExpiryScan();
        }
        maintenance.execute(() -> {
            Found found;
            try (Pacer ignored = cpu.begin(CpuBudget.Work.SCAN, new StopSignal())) {
                byte[] start = from == null ? progress.scanPosition() : from;
                isResumed = from == null ? start.length > 0 : isResumed;
                found = find(format, engine, start, rowsMax, expiryNow.getAsInt(), keepsKeys);
                engine.prefetchRemoval(found.expired());
            } catch (EngineException e) {
                LOG.warn("{}: cannot scan for expired rows", gpid, e);
                found = new Found(List.of(), 0, 0, TableMetadata.UNKNOWN_EXPIRY, null);
            }
            Found result = found;
            loop.execute(() -> onFound(engine, result, startedAtMs));
        });
    }

    /** The engine takes the first bytes of each value for its expiry, which is wrong for version 2. */
    private long firstExpiry(EngineMaintenance engine) {
        return format == ValueFormat.V2 ? TableMetadata.UNKNOWN_EXPIRY : engine.firstExpiry();
    }

    /** Empty while the clocks disagree. */
    private OptionalInt expiryNow() {
        OptionalLong agreedMs = clock.agreedMs();
        return agreedMs.isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of(StoredValue.expiryNow(agreedMs.getAsLong() - settings.keepSeconds() * 1000L));
    }

    static Found find(
            ValueFormat format, EngineReader engine, byte[] from, int rowsMax, int expiryNow, boolean keepsKeys) {
        List<byte[]> expired = new ArrayList<>();
        int rows = 0;
        long bytes = 0;
        long first = TableMetadata.NO_EXPIRY;
        try (EngineSnapshot snapshot = engine.snapshot();
                EngineSnapshot.Cursor cursor = snapshot.uncachedCursor()) {
            for (cursor.seek(from); cursor.isValid(); cursor.next()) {
                if (rows == rowsMax || bytes >= BYTES_PER_STEP_MAX || expired.size() == REMOVED_PER_STEP_MAX) {
                    return new Found(expired, rows, bytes, first, cursor.key());
                }
                rows++;
                byte[] key = cursor.key();
                byte[] value = cursor.value();
                boolean isRemovable = !keepsKeys || value.length > format.headerBytes();
                bytes += key.length + value.length;
                if (isRemovable && format.isValid(value) && format.expireTsSeconds(value) != StoredValue.NEVER) {
                    first = Math.min(first, Integer.toUnsignedLong(format.expireTsSeconds(value)));
                }
                if (isRemovable && format.hasExpired(value, expiryNow)) {
                    expired.add(key);
                    // The removal reads the row again on the event loop, which must not wait for the disk.
                    var _ = snapshot.get(key);
                }
            }
        }
        return new Found(expired, rows, bytes, first, null);
    }

    private void onFound(EngineMaintenance engine, Found found, long startedAtMs) {
        List<byte[]> keys = found.expired();
        OptionalInt expiryNow = expiryNow();
        if (keys.isEmpty()) {
            endStep(engine, found, startedAtMs);
        } else if (!mayWork() || slot.watched() != engine || expiryNow.isEmpty()) {
            repeatStep();
        } else {
            // The rows are read again, and may have left the cache.
            applier.runBetweenMutations(
                    () -> engine.removeExpired(format, keys, expiryNow.getAsInt()), (count, failure) -> {
                        if (closed || (failure instanceof EngineException e && e.kind() == EngineException.Kind.BUSY)) {
                            repeatStep();
                            return;
                        }
                        if (count == null) {
                            LOG.warn(
                                    "{}: {} expired rows cannot be removed; the next scan will retry",
                                    gpid,
                                    keys.size(),
                                    failure);
                        } else {
                            removed += count;
                            needsFlush |= count > 0;
                        }
                        endStep(engine, found, startedAtMs);
                    });
        }
    }

    private void repeatStep() {
        working = false;
        nextAtMs = loop.nowMs() + RETRY_MS;
    }

    private void endStep(EngineMaintenance engine, Found found, long startedAtMs) {
        working = false;
        byte @Nullable [] next = found.next();
        position = next == null ? BEGINNING : next;
        firstSeen = Math.min(firstSeen, found.firstExpiry());
        long allowedAtMs = isSpeculative(engine)
                ? budget.chargeSpeculative(startedAtMs, found.rows(), found.bytes())
                : budget.charge(
                        startedAtMs,
                        found.rows(),
                        found.bytes(),
                        found.expired().size());
        allowedAtMs = Math.max(allowedAtMs, loop.nowMs() + cpu.delayMs(CpuBudget.Work.SCAN));
        if (next == null) {
            endScan(engine);
            nextAtMs = Math.max(allowedAtMs, loop.nowMs() + settings.intervalMs());
            if (removed > 0) {
                LOG.info("{}: removed {} expired rows", gpid, removed);
                removed = 0;
            }
        } else {
            nextAtMs = Math.max(allowedAtMs, startedAtMs + found.rows() * 1000L / settings.rowsPerSecondMax());
        }
        if (next == null || loop.nowMs() >= saveAtMs) {
            save(engine, next == null ? BEGINNING : next);
        } else {
            // Ticks alone are too rare for the configured rate.
            loop.schedule(nextAtMs - loop.nowMs(), this::step);
        }
    }

    /** True if only the engine's ignorance suggests that a row has expired. */
    private boolean isSpeculative(EngineMaintenance engine) {
        return firstSeen == TableMetadata.NO_EXPIRY
                && firstExpiry(engine) == TableMetadata.UNKNOWN_EXPIRY
                && engine.firstKnownExpiry()
                        > Integer.toUnsignedLong(expiryNow().orElse(0));
    }

    private void endScan(EngineMaintenance engine) {
        try {
            needsFlush |= !isResumed && mayWork() && slot.watched() == engine && engine.endExpiryScan(firstSeen);
        } catch (EngineException e) {
            LOG.info("{}: the scan for expired rows may be repeated after a restart: {}", gpid, e.getMessage());
        }
        isResumed = false;
        firstSeen = TableMetadata.NO_EXPIRY;
    }

    /** Flushes the removals, then saves the position. Removals are not logged, so nothing else flushes them in an app without writes. */
    private void save(EngineMaintenance engine, byte[] resumeAt) {
        working = true;
        saveAtMs = loop.nowMs() + SAVE_MS;
        boolean flushes = needsFlush;
        maintenance.execute(() -> {
            boolean isSaved = !closed && flushAndSave(engine, flushes, resumeAt);
            loop.execute(() -> {
                working = false;
                needsFlush &= !isSaved;
            });
        });
    }

    private boolean flushAndSave(EngineMaintenance engine, boolean flushes, byte[] resumeAt) {
        try {
            if (flushes) {
                engine.flush();
            }
        } catch (EngineException e) {
            LOG.warn("{}: the removal of expired rows cannot be flushed yet", gpid, e);
            return false;
        }
        progress.saveScanPosition(resumeAt);
        return true;
    }
}

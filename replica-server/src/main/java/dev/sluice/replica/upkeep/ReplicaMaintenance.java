package dev.sluice.replica.upkeep;

import dev.sluice.common.Gpid;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.checkpoint.PartitionCheckpoint;
import dev.sluice.replica.compaction.AutomaticCompaction;
import dev.sluice.replica.compaction.CompactionSpace;
import dev.sluice.replica.compaction.ManualCompaction;
import dev.sluice.replica.history.WriteLedger;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.storage.EngineSlot;
import dev.sluice.replica.storage.ReplicaDirectory;
import dev.sluice.replica.storage.ReplicaSettings;
import dev.sluice.replica.storage.ReplicaStorage;
import dev.sluice.wire.internal.AppDescription;
import dev.sluice.wire.internal.CheckpointOrder;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the background work of a replica: removal of expired rows and old generations, compactions, scrubs and app checkpoints. Confined to
 * the replica's event loop.
 */
public final class ReplicaMaintenance {
    private static final long DAMAGE_CHECK_MS = 1_000;

    private final EventLoop loop;
    private final EngineSlot slot;
    private final ReplicaStorage storage;
    private final LongSupplier acknowledgedBound;
    private final ExpiredRowCleaner expiredRows;
    private final GenerationRetention keptGenerations;
    private final ManualCompaction compaction;
    private final AutomaticCompaction automaticCompaction;
    private final PartitionCheckpoint checkpoint;
    private final Scrub scrub;
    private final EntityFilterBuilder entityFilter;
    private long damageCheckAtMs;

    public ReplicaMaintenance(
            MaintenanceServices services,
            AgreedClock clock,
            ReplicaStorage storage,
            LongSupplier acknowledgedBound,
            Runnable onReportChanged) {
        this.loop = storage.loop();
        this.slot = storage.slot();
        this.storage = storage;
        this.acknowledgedBound = acknowledgedBound;
        this.damageCheckAtMs = loop.nowMs();
        Gpid gpid = storage.gpid();
        Executor pool = storage.pool();
        ReplicaDirectory directory = storage.directory();
        Executor scans = services.scanPools().apply(directory.path());
        ReplicaSettings settings = storage.services().settings();
        MaintenanceProgress progress =
                new MaintenanceProgress(storage.services().files(), directory.maintenanceProgress());
        CompactionSpace space = bytes -> storage.services()
                .disks()
                .reservations(directory.engine())
                .reserve(directory.engine(), bytes, 0)
                .release();
        this.entityFilter = new EntityFilterBuilder(gpid, loop, pool, scans, services.cpu(), this::buildEntityFilter);
        this.scrub = new Scrub(services.scrubs(), services.cpu(), scans, storage);
        this.expiredRows = new ExpiredRowCleaner(
                gpid,
                loop,
                clock,
                scans,
                slot,
                storage.applier(),
                progress,
                settings.expiry(),
                services.expiryScans(),
                services.cpu());
        this.keptGenerations = new GenerationRetention(gpid, loop, clock, pool, progress, settings.retention());
        this.compaction =
                new ManualCompaction(gpid, loop, services.compactions(), space, settings.compaction(), onReportChanged);
        this.checkpoint = new PartitionCheckpoint(
                gpid,
                loop,
                directory.save(),
                services.appCheckpoints(),
                clock,
                storage.applier()::rowChanges,
                () -> WriteLedger.currentTally(slot.engine().status()),
                onReportChanged);
        this.automaticCompaction =
                new AutomaticCompaction(gpid, loop, scans, services.cpu(), services.compactions(), space);
    }

    public ManualCompaction compaction() {
        return compaction;
    }

    public Scrub scrub() {
        return scrub;
    }

    public PartitionCheckpoint checkpoint() {
        return checkpoint;
    }

    /** Handles the leader's order for an app checkpoint; null if there is none. */
    public void onCheckpointOrder(RoleName role, @Nullable CheckpointOrder wanted) {
        checkpoint.onOrder(isMember(role) ? wanted : null, acknowledgedBound.getAsLong());
    }

    /** Starts the work that is due. With {@code holdsGenerations}, no generation is dropped. */
    public void onTick(
            RoleName role, @Nullable AppDescription app, Map<Long, Long> renewals, boolean holdsGenerations) {
        boolean isPublishing = storage.applier().isPublishing();
        buildEntityFilter();
        // Work that depends on the app's envs waits for the first directive.
        if (app != null && !slot.isVacant() && !isPublishing) {
            if (!holdsGenerations) {
                keptGenerations.onTick(slot.engine(), app.getEnvs(), renewals);
            }
            boolean mayCompact = isMember(role) && !storage.health().diskRejectsBackgroundWork();
            compaction.onTick(slot.watched(), app.getEnvs(), mayCompact && !automaticCompaction.isRunning());
            if (mayCompact && !compaction.isRunning()) {
                automaticCompaction.onTick(slot.watched());
            }
        }
        if (!isMember(role)) {
            checkpoint.onOrder(null, 0);
        }
        checkpoint.onTick(
                slot.isVacant() ? null : slot.watched(),
                isPublishing ? -1 : slot.appliedDecree(),
                acknowledgedBound.getAsLong());
        expiredRows.onTick(
                role,
                app != null && ReplicaDirectory.allowsBehind(app),
                app == null ? ValueFormat.V1 : ValueFormat.ofApp(app.getEnvs()));
        checkBackgroundWork();
        scrub.onTick(isMember(role));
    }

    private void buildEntityFilter() {
        if (!slot.isVacant() && !storage.applier().isPublishing()) {
            entityFilter.onTick(slot.watched());
        }
    }

    /** Without writes nothing else would reveal that a background compaction has failed. */
    private void checkBackgroundWork() {
        if (!slot.isVacant() && loop.nowMs() >= damageCheckAtMs) {
            damageCheckAtMs = loop.nowMs() + DAMAGE_CHECK_MS;
            slot.engine()
                    .maintenance()
                    .findBackgroundDamage()
                    .ifPresent(damage -> storage.health().onDamage(slot, slot.engine(), damage));
        }
    }

    public boolean isDropping(long generation) {
        return keptGenerations.isDropping(generation);
    }

    public void close() {
        checkpoint.close();
        scrub.close();
        expiredRows.close();
    }

    private static boolean isMember(RoleName role) {
        return role == RoleName.PRIMARY || role == RoleName.SECONDARY;
    }
}

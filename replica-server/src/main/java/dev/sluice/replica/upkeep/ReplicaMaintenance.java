package dev.sluice.replica.upkeep;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.checkpoint.PartitionCheckpoint;
import dev.sluice.replica.compaction.AutomaticCompaction;
import dev.sluice.replica.compaction.CompactionSpace;
import dev.sluice.replica.compaction.ManualCompaction;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.replica.replication.RecentMutations;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.storage.Applier;
import dev.sluice.replica.storage.EngineSlot;
import dev.sluice.replica.storage.ReplicaDirectory;
import dev.sluice.replica.storage.ReplicaHealth;
import dev.sluice.wire.internal.AppDescription;
import dev.sluice.wire.internal.CheckpointOrder;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the background work of a replica: removal of expired rows and old generations, compactions, scrubs and app checkpoints. Confined to
 * the replica's event loop.
 */
public final class ReplicaMaintenance {
    private static final long DAMAGE_CHECK_MS = 1_000;

    private final EventLoop loop;
    private final EngineSlot slot;
    private final Applier applier;
    private final RecentMutations recentMutations;
    private final ReplicaHealth health;
    private final BooleanSupplier holdsGenerations;
    private final ExpiredRowCleaner expiredRows;
    private final GenerationRetention keptGenerations;
    private final ManualCompaction compaction;
    private final AutomaticCompaction automaticCompaction;
    private final PartitionCheckpoint save;
    private final Scrub scrub;
    private long damageCheckAtMs;

    /**
     * Creates the background tasks.
     *
     * @param holdsGenerations true while no generation may be dropped
     * @param onReportChanged called when there is something new to report
     */
    public ReplicaMaintenance(
            MaintenanceServices services,
            Gpid gpid,
            EventLoop loop,
            Executor maintenance,
            ReplicaDirectory directory,
            EngineSlot slot,
            MutationLog log,
            Applier applier,
            RecentMutations recentMutations,
            ReplicaHealth health,
            BooleanSupplier holdsGenerations,
            Runnable onReportChanged) {
        this.loop = loop;
        this.damageCheckAtMs = loop.nowMs();
        this.scrub = new Scrub(services, gpid, loop, directory, slot, log, health);
        this.slot = slot;
        this.applier = applier;
        this.recentMutations = recentMutations;
        this.health = health;
        this.holdsGenerations = holdsGenerations;
        MaintenanceProgress progress = new MaintenanceProgress(services.files(), directory.maintenanceProgress());
        AgreedClock clock = services.agreedClock();
        this.expiredRows = new ExpiredRowCleaner(
                gpid,
                loop,
                clock,
                maintenance,
                slot,
                applier,
                progress,
                services.settings().expiry());
        this.keptGenerations = new GenerationRetention(
                gpid, loop, clock, maintenance, progress, services.settings().retention());
        CompactionSpace space = bytes -> services.disks()
                .reservations(directory.engine())
                .reserve(directory.engine(), bytes, 0)
                .release();
        this.compaction = new ManualCompaction(
                gpid, loop, services.compactions(), space, services.settings().compaction(), onReportChanged);
        this.save = new PartitionCheckpoint(
                gpid, loop, directory.save(), services.saves(), clock, applier::rowChanges, onReportChanged);
        this.automaticCompaction = new AutomaticCompaction(gpid, loop, maintenance, services.compactions(), space);
    }

    public ManualCompaction compaction() {
        return compaction;
    }

    public Scrub scrub() {
        return scrub;
    }

    public PartitionCheckpoint save() {
        return save;
    }

    /** Handles the leader's order for an app checkpoint; null if there is none. */
    public void onCheckpointOrder(RoleName role, @Nullable CheckpointOrder wanted) {
        save.onOrder(isMember(role) ? wanted : null, recentMutations.prepared());
    }

    public void onTick(RoleName role, @Nullable AppDescription app) {
        boolean isPublishing = applier.isPublishing();
        // Work that depends on the app's envs waits for the first directive.
        if (app != null && !slot.isVacant() && !isPublishing) {
            if (!holdsGenerations.getAsBoolean()) {
                keptGenerations.onTick(slot.engine(), app.getEnvs());
            }
            boolean mayCompact = isMember(role) && !health.diskRejectsBackgroundWork();
            compaction.onTick(slot.watched(), app.getEnvs(), mayCompact && !automaticCompaction.isRunning());
            if (mayCompact && !compaction.isRunning()) {
                automaticCompaction.onTick(slot.watched());
            }
        }
        if (!isMember(role)) {
            save.onOrder(null, 0);
        }
        save.onTick(
                slot.isVacant() ? null : slot.watched(),
                isPublishing ? -1 : slot.appliedDecree(),
                recentMutations.prepared());
        expiredRows.onTick(role, app != null && ReplicaDirectory.allowsBehind(app));
        checkBackgroundWork();
        scrub.onTick(isMember(role));
    }

    /** Without writes nothing else would reveal that a background compaction has failed. */
    private void checkBackgroundWork() {
        if (!slot.isVacant() && loop.nowMs() >= damageCheckAtMs) {
            damageCheckAtMs = loop.nowMs() + DAMAGE_CHECK_MS;
            slot.engine().findBackgroundDamage().ifPresent(damage -> health.onDamage(slot, slot.engine(), damage));
        }
    }

    public boolean isDropping(long generation) {
        return keptGenerations.isDropping(generation);
    }

    public void close() {
        save.close();
        scrub.close();
        expiredRows.close();
    }

    private static boolean isMember(RoleName role) {
        return role == RoleName.PRIMARY || role == RoleName.SECONDARY;
    }
}

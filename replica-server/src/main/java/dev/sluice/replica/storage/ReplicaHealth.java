package dev.sluice.replica.storage;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.DiskHeadroom;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.replication.Step;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the problems of a replica (corruption, a full or failing disk, node failures) and notifies its role. Updates run on the replica's
 * event loop; queries are thread-safe.
 */
public final class ReplicaHealth {
    private final StorageServices services;
    private final Gpid gpid;
    private final EventLoop loop;
    private final Path path;
    private final MutationLog log;
    private final DiskHeadroom headroom;
    private final RoleHost replica;
    private volatile String engineDamage = "";
    private volatile boolean failedByNode;
    private volatile boolean diskRejectsBackgroundWork;
    private volatile boolean isDiskFailing;
    /** The last log error that was handled. Each failed retry produces a new instance. */
    private @Nullable LogException lastLogFailure;

    public ReplicaHealth(
            StorageServices services,
            Gpid gpid,
            EventLoop loop,
            Path path,
            MutationLog log,
            DiskHeadroom headroom,
            RoleHost replica) {
        this.services = services;
        this.gpid = gpid;
        this.loop = loop;
        this.path = path;
        this.log = log;
        this.headroom = headroom;
        this.replica = replica;
    }

    /** Describes the corruption in the engine; empty if none is known. */
    public String engineDamage() {
        return engineDamage;
    }

    /** True if the replica failed because of a node problem and its data is intact. */
    public boolean hasFailedForNodeProblem() {
        return failedByNode && engineDamage.isEmpty();
    }

    /** True if client writes should be rejected because of the disk. */
    public boolean isNearlyFull() {
        return diskRejectsBackgroundWork || (services.settings().rejectsWritesWhenFull() && headroom.isExhausted());
    }

    /** True if the disk is too full, or too unhealthy, for work that can wait. */
    public boolean diskRejectsBackgroundWork() {
        return diskRejectsBackgroundWork;
    }

    /** True if the disk is failing rather than full, so that writes to this replica may be lost. */
    public boolean isDiskFailing() {
        return isDiskFailing;
    }

    public void onTick() {
        LogException logFailure = log.writeFailure();
        if (logFailure != null && logFailure != lastLogFailure) {
            onDiskFailed("the mutation log cannot be written: " + logFailure.getMessage());
        }
        lastLogFailure = logFailure;
        log.retry();
        String failure = services.disks().failure(path);
        isDiskFailing = failure != null;
        if (failure != null && replica.role().name() == RoleName.PRIMARY) {
            onDiskFailed(failure);
        }
        diskRejectsBackgroundWork =
                services.settings().rejectsWritesWhenFull() && services.disks().refusal(path) != null;
    }

    /** Called when the engine was replaced. */
    public void onInstalled() {
        engineDamage = "";
        failedByNode = false;
    }

    /**
     * Fails the replica because of a node problem, such as a disk error while staging a load. Its data is intact. A primary with a full
     * disk keeps its role, because the other members may be just as full.
     */
    public void failForNodeProblem(String message) {
        RoleName role = replica.role().name();
        if (role == RoleName.PRIMARY && services.disks().isFullNow(path, message)) {
            return;
        }
        if (!replica.isClosed() && role != RoleName.ERROR && engineDamage.isEmpty()) {
            failedByNode = true;
        }
        replica.fail(message);
    }

    /**
     * Handles a disk write error. A primary steps down if the disk is failing and another member can take over. It stays if the disk is
     * only full, because the other disks are probably full too and reads still work.
     */
    public void onDiskFailed(String message) {
        if (replica.isClosed()) {
            return;
        }
        services.disks().markFailed(path, message);
        if (!services.disks().isFull(path, message)) {
            Step step = replica.role().onDiskFailed(message, loop.nowMs());
            failedByNode |= step.next().name() == RoleName.ERROR;
            replica.perform(step);
        }
    }

    /** Handles all damage that is found in the engine in the slot: by reads, background work, scrubs or learning. */
    @SuppressWarnings("ReferenceEquality")
    public void onDamage(EngineSlot slot, Engine engine, EngineException damage) {
        if (!slot.isVacant() && slot.engine() == engine && engineDamage.isEmpty()) {
            engineDamage = String.valueOf(damage.getMessage());
            services.corruptions().onFound(gpid);
            replica.damaged(engineDamage);
        }
    }

    /** The log cannot be read. The engine may be intact, so a primary without another member can still send it to learners. */
    public void onLogDamage(String message) {
        if (!replica.isClosed()) {
            services.corruptions().onFound(gpid);
            replica.damaged(message);
        }
    }

    public boolean isDiskFull(RuntimeException failure) {
        return failure instanceof EngineException engine
                && engine.kind() == EngineException.Kind.DISK
                && services.disks().isFull(path, String.valueOf(engine.getMessage()));
    }

    @Override
    public String toString() {
        return gpid + ": " + (engineDamage.isEmpty() ? "no damage known" : engineDamage);
    }
}

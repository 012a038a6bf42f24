package dev.sluice.replica.storage;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.WriteRoom;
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
 * What is wrong with a replica: damaged rows, a disk that is full or takes no writes, a node that fails. Tells its role. What
 * changes this runs on the replica's loop; any thread may ask.
 */
public final class ReplicaHealth {
    private final StorageServices services;
    private final Gpid gpid;
    private final EventLoop loop;
    private final Path path;
    private final MutationLog log;
    private final WriteRoom room;
    private final RoleHost replica;
    private volatile String engineDamage = "";
    private volatile boolean failedByNode;
    private volatile boolean diskRefuses;
    private volatile boolean diskFails;
    /** Known of the log; each try that fails brings another. */
    private @Nullable LogException logTrouble;

    public ReplicaHealth(
            StorageServices services,
            Gpid gpid,
            EventLoop loop,
            Path path,
            MutationLog log,
            WriteRoom room,
            RoleHost replica) {
        this.services = services;
        this.gpid = gpid;
        this.loop = loop;
        this.path = path;
        this.log = log;
        this.room = room;
        this.replica = replica;
    }

    /** How its engine is damaged; empty if it is not known to be. */
    public String engineDamage() {
        return engineDamage;
    }

    /** True if it is out because its node failed, and not its data. */
    public boolean isOutForItsNode() {
        return failedByNode && engineDamage.isEmpty();
    }

    /** The disk is to take no more of clients. */
    public boolean isNearlyFull() {
        return diskRefuses || (services.settings().rejectsWritesWhenFull() && room.isUsedUp());
    }

    /** The disk has no room for anything that can wait. */
    public boolean diskRefuses() {
        return diskRefuses;
    }

    /** The disk is broken, and not just full: what this replica takes may be lost. */
    public boolean diskFails() {
        return diskFails;
    }

    public void onTick() {
        LogException trouble = log.trouble();
        if (trouble != null && trouble != logTrouble) {
            onDiskFailed("the log cannot be written: " + trouble.getMessage());
        }
        logTrouble = trouble;
        log.retry();
        String failure = services.disks().failure(path);
        diskFails = failure != null;
        if (failure != null && replica.role().name() == RoleName.PRIMARY) {
            onDiskFailed(failure);
        }
        diskRefuses =
                services.settings().rejectsWritesWhenFull() && services.disks().refusal(path) != null;
    }

    /** Another engine took the place of the one before. */
    public void onInstalled() {
        engineDamage = "";
        failedByNode = false;
    }

    /**
     * Takes the replica out for a failure of its node, say of the disk where a load is staged: what it has of the data is right. A
     * primary whose disk is full stays: others may be as full, and could not take over.
     */
    public void failByNode(String message) {
        RoleName role = replica.role().name();
        if (role == RoleName.PRIMARY && services.disks().isFull(path, message)) {
            return;
        }
        if (!replica.isClosed() && role != RoleName.ERROR && engineDamage.isEmpty()) {
            failedByNode = true;
        }
        replica.fail(message);
    }

    /**
     * The disk does not take what is written. A full one is no reason to give way: others are as full, and rows can be read. One
     * that is broken is, if another member is there.
     */
    public void onDiskFailed(String message) {
        if (replica.isClosed()) {
            return;
        }
        services.disks().noteTrouble(path, message);
        if (!services.disks().isFull(path, message)) {
            Step step = replica.role().onDiskFailed(message, loop.nowMs());
            failedByNode |= step.next().name() == RoleName.ERROR;
            replica.perform(step);
        }
    }

    /** Handles all damage that is found in the engine in the slot: by reads, background work, scrubs or learning. */
    public void onDamage(EngineSlot slot, Engine engine, EngineException damage) {
        if (!slot.isVacant() && slot.engine() == engine && engineDamage.isEmpty()) {
            engineDamage = String.valueOf(damage.getMessage());
            services.corruptions().onFound(gpid);
            replica.damaged(engineDamage);
        }
    }

    /** The log cannot be read. The engine may be intact, so a primary without another member can still teach from it. */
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

package dev.sluice.replica.storage;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.replica.replication.RoleHost;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a replica's engine from disk write errors. The engine stays readable meanwhile. Once the disk works again, either a flush
 * succeeds, as after a full disk, or the engine is reopened and catches up from the log.
 */
final class EngineRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(EngineRecovery.class);
    /** How long the engine gets to recover by itself before a flush is attempted. */
    private static final long RECOVERS_MS_MAX = 6_000;

    private static final long RETRY_MS = 1_000;

    private final StorageServices services;
    private final Gpid gpid;
    private final EventLoop loop;
    private final ReplicaDirectory directory;
    private final EngineSlot slot;
    private final MutationLog log;
    private final Applier applier;
    private final Flusher flusher;
    private final EngineSwap swap;
    private final RoleHost replica;
    private final Consumer<Boolean> onReadable;
    private boolean failing;
    /** The engine failed again shortly after recovering, so waiting does not help. */
    private boolean relapsed;
    /** A flush has been attempted since the disk recovered. */
    private boolean tried;

    private long resumedAtMs = Long.MIN_VALUE / 2;
    /** When the disk recovered; negative if it has not. */
    private long diskRecoveredAtMs = -1;

    /** Creates the component; {@code onReadable} is called when the engine becomes unreadable, and when it is readable again. */
    EngineRecovery(ReplicaStorage storage, RoleHost replica, Consumer<Boolean> onReadable) {
        this.services = storage.services();
        this.gpid = storage.gpid();
        this.loop = storage.loop();
        this.directory = storage.directory();
        this.slot = storage.slot();
        this.log = storage.log();
        this.applier = storage.applier();
        this.flusher = storage.flusher();
        this.swap = storage.swap();
        this.replica = replica;
        this.onReadable = onReadable;
    }

    /** Records a disk error. Returns false if already failing, because the engine repeats its error even after the disk has recovered. */
    boolean onFailed() {
        if (failing) {
            return false;
        }
        failing = true;
        diskRecoveredAtMs = -1;
        tried = false;
        relapsed = loop.nowMs() - resumedAtMs < RECOVERS_MS_MAX;
        return true;
    }

    /** Ends the recovery after a successful flush or the installation of another engine. */
    void onFlushed() {
        if (failing) {
            failing = false;
            resumedAtMs = loop.nowMs();
            applier.resume();
        }
    }

    void onTick() {
        if (!failing || slot.isVacant()) {
            return;
        }
        Path path = directory.path();
        if (services.disks().hasFailed(path)) {
            diskRecoveredAtMs = -1;
        } else if (diskRecoveredAtMs < 0) {
            diskRecoveredAtMs = loop.nowMs();
        } else if ((relapsed || loop.nowMs() - diskRecoveredAtMs >= RECOVERS_MS_MAX)
                && !applier.isPublishing()
                && !flusher.isBusy()) {
            // Do not reopen on a full disk: that might fail, and the open engine is still readable.
            boolean full = isTooFullToFlush(path);
            if (full) {
                // The lack of space explains the failures so far, so the engine gets another chance afterwards.
                tried = false;
                relapsed = false;
                diskRecoveredAtMs = loop.nowMs();
                flusher.flush(slot.engine());
            } else if (!tried && !relapsed) {
                tried = true;
                flusher.flush(slot.engine());
            } else {
                LOG.info("{}: the disk has recovered, but the engine still rejects writes; reopening the engine", gpid);
                applier.pause();
                reopen(slot.engine().appliedDecree());
                onReadable.accept(false);
            }
        }
    }

    /** A failed flush deletes its partial file, so the disk may look writable although the flush still does not fit. */
    private boolean isTooFullToFlush(Path path) {
        DataDirectories disks = services.disks();
        return disks.isFull(path, "") || disks.status(disks.of(path)).availableBytes() < flusher.unflushedBytes();
    }

    boolean isFailing() {
        return failing;
    }

    /** Reopens the engine, unless a checkpoint is replacing it. */
    private void reopen(long applied) {
        if (replica.isClosed() || !failing || swap.isInProgress()) {
            return;
        }
        swap.begin(
                () -> {},
                opened -> OpenedReplica.replay(opened, log, applied, replayed -> {}).stream()
                        .filter(mutation -> mutation.decree() <= applied)
                        .toList(),
                this::reopened,
                why -> loop.schedule(RETRY_MS, () -> reopen(applied)));
    }

    private void reopened(Engine opened, List<Mutation> lacking) {
        failing = false;
        applier.resumeWith(opened, lacking);
        onReadable.accept(true);
    }
}

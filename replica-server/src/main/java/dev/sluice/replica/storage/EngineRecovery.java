package dev.sluice.replica.storage;

import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.engine.Engine;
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

    private final ReplicaStorage storage;
    private final EventLoop loop;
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
        this.storage = storage;
        this.loop = storage.loop();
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
            storage.applier().resume();
        }
    }

    void onTick() {
        if (!failing || storage.slot().isVacant()) {
            return;
        }
        Path path = storage.directory().path();
        if (storage.services().disks().hasFailed(path)) {
            diskRecoveredAtMs = -1;
        } else if (diskRecoveredAtMs < 0) {
            diskRecoveredAtMs = loop.nowMs();
        } else if ((relapsed || loop.nowMs() - diskRecoveredAtMs >= RECOVERS_MS_MAX)
                && !storage.applier().isPublishing()
                && !storage.flusher().isBusy()) {
            // Do not reopen on a full disk: that might fail, and the open engine is still readable.
            boolean full = isTooFullToFlush(path);
            if (full) {
                // The lack of space explains the failures so far, so the engine gets another chance afterwards.
                tried = false;
                relapsed = false;
                diskRecoveredAtMs = loop.nowMs();
                storage.flusher().flush(storage.slot().engine());
            } else if (!tried && !relapsed) {
                tried = true;
                storage.flusher().flush(storage.slot().engine());
            } else {
                LOG.info(
                        "{}: the disk has recovered, but the engine still rejects writes; reopening the engine",
                        storage.gpid());
                storage.applier().pause();
                reopen(storage.slot().engine().status().appliedDecree());
                onReadable.accept(false);
            }
        }
    }

    /** A failed flush deletes its partial file, so the disk may look writable although the flush still does not fit. */
    private boolean isTooFullToFlush(Path path) {
        DataDirectories disks = storage.services().disks();
        return disks.isFull(path, "")
                || disks.status(disks.of(path)).availableBytes()
                        < storage.flusher().unflushedBytes();
    }

    boolean isFailing() {
        return failing;
    }

    /** Reopens the engine, unless a checkpoint is replacing it. */
    private void reopen(long applied) {
        if (replica.isClosed() || !failing || storage.swap().isInProgress()) {
            return;
        }
        storage.swap()
                .begin(
                        () -> {},
                        opened -> OpenedReplica.replay(opened, storage.log(), applied, replayed -> {}).stream()
                                .filter(mutation -> mutation.decree() <= applied)
                                .toList(),
                        this::reopened,
                        why -> loop.schedule(RETRY_MS, () -> reopen(applied)));
    }

    private void reopened(Engine opened, List<Mutation> lacking) {
        failing = false;
        storage.applier().resumeWith(opened, lacking);
        onReadable.accept(true);
    }
}

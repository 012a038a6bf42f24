package dev.sluice.replica.storage;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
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
 * Keeps a replica going whose disk did not take what its engine wrote. Until there is room rows are read from the engine as it
 * is. Then a flush succeeds, as after a full disk, or the engine is opened anew and gets what it lacks from the log.
 */
public final class EngineRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(EngineRecovery.class);
    /** An engine may take writes again by itself; until then it is not asked to flush. */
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
    /** It took writes again, but not for long: waiting does not help. */
    private boolean relapsed;
    /** A flush was tried since the disk is in order again. */
    private boolean tried;

    private long resumedAtMs = Long.MIN_VALUE / 2;
    /** Since when the disk is in order again; negative if it is not. */
    private long mendedAtMs = -1;

    /** @param onReadable hears that the rows cannot be read for now, and that they can again */
    public EngineRecovery(
            StorageServices services,
            Gpid gpid,
            EventLoop loop,
            ReplicaDirectory directory,
            EngineSlot slot,
            MutationLog log,
            Applier applier,
            Flusher flusher,
            EngineSwap swap,
            RoleHost replica,
            Consumer<Boolean> onReadable) {
        this.services = services;
        this.gpid = gpid;
        this.loop = loop;
        this.directory = directory;
        this.slot = slot;
        this.log = log;
        this.applier = applier;
        this.flusher = flusher;
        this.swap = swap;
        this.replica = replica;
        this.onReadable = onReadable;
    }

    /** The disk did not take something; false if that is known, for the engine repeats an error when the disk is in order again. */
    public boolean onFailed() {
        if (failing) {
            return false;
        }
        failing = true;
        mendedAtMs = -1;
        tried = false;
        relapsed = loop.nowMs() - resumedAtMs < RECOVERS_MS_MAX;
        return true;
    }

    /** A flush succeeded, or another engine was installed: all is well. */
    public void onFlushed() {
        if (failing) {
            failing = false;
            resumedAtMs = loop.nowMs();
            applier.resume();
        }
    }

    public void onTick() {
        if (!failing || slot.isVacant()) {
            return;
        }
        Path path = directory.path();
        if (services.disks().isInTrouble(path)) {
            mendedAtMs = -1;
        } else if (mendedAtMs < 0) {
            mendedAtMs = loop.nowMs();
        } else if ((relapsed || loop.nowMs() - mendedAtMs >= RECOVERS_MS_MAX)
                && !applier.isPublishing()
                && !flusher.isBusy()) {
            // An engine that is closed while there is no room might not open again, and can be read as it is.
            boolean full = services.disks().isFull(path, "");
            if (full || !(tried || relapsed)) {
                tried = true;
                mendedAtMs = full ? loop.nowMs() : mendedAtMs;
                flusher.flush(slot.engine());
            } else {
                LOG.info("{}: its disk is in order again, but the engine takes no writes: it is opened anew", gpid);
                applier.pause();
                reopen(slot.engine().appliedDecree());
                onReadable.accept(false);
            }
        }
    }

    public boolean isFailing() {
        return failing;
    }

    /** Unless a checkpoint takes the engine's place. */
    private void reopen(long applied) {
        if (replica.isClosed() || !failing || swap.isUnderWay()) {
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

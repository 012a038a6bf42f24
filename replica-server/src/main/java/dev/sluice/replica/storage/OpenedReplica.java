package dev.sluice.replica.storage;

import dev.sluice.common.Gpid;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Mutation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The opened engine and log of a replica, with the log replayed up to the known commit point.
 *
 * @param uncommitted the logged mutations that were not replayed
 * @param appliedBallot the ballot of the last applied mutation, so that the event loop need not read it; 0 if the log lacks it
 * @param replayedBytes size of the replayed mutations, which are not flushed yet
 * @param lineageBrokenAt the engine's decree, if the log has lost the mutations that led to it; otherwise -1
 */
public record OpenedReplica(
        Engine engine,
        MutationLog log,
        List<Mutation> uncommitted,
        long appliedBallot,
        long replayedBytes,
        long lineageBrokenAt) {
    private static final Logger LOG = LoggerFactory.getLogger(OpenedReplica.class);
    private static final int READ_BYTES = 4 << 20;

    public OpenedReplica {
        uncommitted = List.copyOf(uncommitted);
    }

    /** Blocks. */
    public static OpenedReplica open(StorageServices services, ReplicaDirectory directory, Gpid gpid)
            throws IOException {
        directory.recover();
        Engine engine = services.engines().open(directory.engine(), directory.allowsBehind());
        MutationLog log;
        try {
            log = services.logs().apply(directory.log());
        } catch (RuntimeException e) {
            engine.close();
            throw e;
        }
        try {
            long found = engine.status().appliedDecree();
            if (log.lastDecree() < found) {
                LOG.info(
                        "{}: the log (decrees {} to {}) ends before the engine's decree {}; restarting the log at that decree",
                        gpid,
                        log.firstDecree(),
                        log.lastDecree(),
                        found);
                if (found > 0) {
                    // Noted first: after the restart the log looks like that of an installed checkpoint.
                    directory.writeCommitted(CommitHint.ofLostMutation(found));
                }
                log.restartAfter(found);
            }
            log.indexFrom(found);
            CommitHint hint = directory.readCommitted();
            AtomicLong replayedBytes = new AtomicLong();
            List<Mutation> uncommitted = replay(
                    engine,
                    log,
                    committed(gpid, hint, log),
                    mutation -> replayedBytes.addAndGet(Flusher.bytesOf(mutation)));
            LOG.info(
                    "{}: opened at decree {}, replayed to decree {}, {} uncommitted mutations follow",
                    gpid,
                    found,
                    engine.status().appliedDecree(),
                    uncommitted.size());
            return new OpenedReplica(
                    engine,
                    log,
                    uncommitted,
                    readBallot(gpid, log, engine.status().appliedDecree()),
                    replayedBytes.get(),
                    CommitHint.ofLostMutation(found).equals(hint) ? found : -1);
        } catch (RuntimeException | IOException e) {
            log.close();
            engine.close();
            throw e;
        }
    }

    private static long readBallot(Gpid gpid, MutationLog log, long decree) {
        try {
            return decree < log.firstDecree()
                    ? 0
                    : log.read(decree, 1).get(0).ballot().number();
        } catch (LogException e) {
            // The engine has the mutation, so the replica can still open.
            LOG.warn("{}: cannot read mutation {} from the log", gpid, decree, e);
            return 0;
        }
    }

    /**
     * Returns the decree up to which the log is known to be committed. The hint may reach the disk before its mutation. The log may then
     * hold superseded mutations at and before that decree, so nothing counts as committed. A hint before the indexed
     * part of the log is older than the engine.
     */
    static long committed(Gpid gpid, @Nullable CommitHint hint, MutationLog log) {
        if (hint == null || hint.decree() < log.firstDecree() || !log.isIndexed(hint.decree())) {
            return 0;
        }
        if (hint.decree() <= log.lastDecree()
                && hint.equals(CommitHint.of(log.read(hint.decree(), 1).get(0)))) {
            return hint.decree();
        }
        LOG.warn(
                "{}: the log ends at decree {} and has lost committed mutation {}; it can be"
                        + " recovered only from another replica",
                gpid,
                log.lastDecree(),
                hint);
        return 0;
    }

    /**
     * Replays the log and returns the remaining mutations. Stops at an unapplied publish, whose files are available only once loads attach.
     */
    static List<Mutation> replay(Engine engine, MutationLog log, long committed, Consumer<Mutation> onReplayed) {
        List<Mutation> behind = new ArrayList<>();
        long next = engine.status().appliedDecree() + 1;
        if (next < log.firstDecree()) {
            // The log is trimmed only after a flush. A MANIFEST truncated at a record boundary opens without an error.
            throw new EngineException(
                    EngineException.Kind.DAMAGE,
                    "the engine has lost flushed data: it is at decree " + (next - 1) + ", and the log starts at "
                            + log.firstDecree(),
                    null);
        }
        boolean applying = true;
        while (next <= log.lastDecree()) {
            for (Mutation mutation : log.read(next, READ_BYTES)) {
                applying &= mutation.decree() <= committed && canReplay(engine, mutation);
                if (applying) {
                    apply(engine, mutation);
                    onReplayed.accept(mutation);
                } else {
                    behind.add(mutation);
                }
                next = mutation.decree() + 1;
            }
        }
        return behind;
    }

    private static boolean canReplay(Engine engine, Mutation mutation) {
        return !(mutation.change() instanceof Publish publish)
                || engine.status().publishedLoadId() >= publish.loadId();
    }

    private static void apply(Engine engine, Mutation mutation) {
        if (mutation.change() instanceof Publish publish) {
            engine.writer().publish(mutation.decree(), publish, List.of());
            return;
        }
        while (true) {
            try {
                Applier.applyTo(engine.writer(), mutation);
                return;
            } catch (EngineException e) {
                if (e.kind() != EngineException.Kind.BUSY) {
                    throw e;
                }
                engine.maintenance().flush(); // there is no other writer, so a flush ends the stall
            }
        }
    }
}

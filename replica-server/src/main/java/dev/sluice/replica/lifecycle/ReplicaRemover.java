package dev.sluice.replica.lifecycle;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.driver.Timelines;
import dev.sluice.replica.lifecycle.ReplicaDirectoryTrash.Kind;
import dev.sluice.replica.storage.ReplicaDirectory;
import dev.sluice.replica.storage.StorageServices;
import dev.sluice.wire.internal.PartitionDirective;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes replicas on the leader's order: closes them and moves their directories aside. Confined to the control loop. */
final class ReplicaRemover {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRemover.class);

    private final StorageServices services;
    private final EventLoop control;
    private final ReplicaTable table;
    private final ReplicaCloser closer;
    private final ReplicaDirectoryTrash garbage;
    private final Consumer<Gpid> onRemoved;

    ReplicaRemover(
            StorageServices services,
            EventLoop control,
            ReplicaTable table,
            ReplicaCloser closer,
            ReplicaDirectoryTrash garbage,
            Consumer<Gpid> onRemoved) {
        this.services = services;
        this.control = control;
        this.table = table;
        this.closer = closer;
        this.garbage = garbage;
        this.onRemoved = onRemoved;
    }

    void remove(Replica replica, PartitionDirective directive) {
        Gpid gpid = replica.gpid();
        table.beginTransition(gpid, null, null);
        replica.loop().execute(() -> {
            long timeline = replica.reporter().timelineUnder(directive);
            // This includes the persisted ballot, because the replica may have had no directive since the restart.
            // A partition that was recreated empty counts its ballots from 1 again, in a later timeline.
            if (timeline >= Timelines.idOf(directive)
                    && isStale(gpid, directive, replica.reporter().ballot())) {
                control.execute(() -> table.settle(gpid));
                // A deferred directive may end the replica's role, so it must not serve before that is queued.
                replica.fence(CompletableFuture.runAsync(() -> {}, control::execute));
                return;
            }
            replica.close();
            // Flush, so that an applied publish is durable and no longer needs its staged files.
            closer.release(replica, true, () -> removeFromDisk(gpid, replica.path(), directive, timeline));
        });
    }

    /** Removes a replica that is not open. The removal is reported even if the replica does not exist. */
    void removeClosed(Gpid gpid, PartitionDirective directive) {
        DamagedReplica damage = table.findDamaged(gpid);
        ReplicaDirectory.Identity identity = damage == null ? null : damage.identity();
        if (identity != null && isStale(gpid, directive, identity.ballot())) {
            return;
        }
        table.remove(gpid);
        if (damage == null) {
            onRemoved.accept(gpid);
            return;
        }
        table.beginTransition(gpid, null, null);
        services.maintenance(damage.path())
                .execute(() -> removeFromDisk(gpid, damage.path(), directive, garbage.readTimeline(damage.path())));
    }

    private static boolean isStale(Gpid gpid, PartitionDirective directive, Ballot here) {
        boolean isOld = directive.getBallot() < here.number();
        if (isOld) {
            LOG.warn(
                    "{}: ignoring a removal directive with stale ballot {}; the current ballot is {}",
                    gpid,
                    directive.getBallot(),
                    here);
        }
        return isOld;
    }

    /** Deletes staged load files immediately, and keeps the rest for a while as a last-resort copy. Blocks. */
    private void removeFromDisk(Gpid gpid, Path path, PartitionDirective directive, long timeline) {
        try {
            services.files().deleteTree(new ReplicaDirectory(services.files(), path).load());
        } catch (IOException e) {
            LOG.warn(
                    "{}: cannot delete the staged load files now; they will be deleted with the replica directory",
                    gpid,
                    e);
        }
        try {
            boolean hasDiverged = directive.isSetTimeline() && timeline != Timelines.idOf(directive);
            garbage.moveAside(path, hasDiverged ? Kind.DIVERGED : Kind.GIVEN_UP, timeline);
            LOG.info("{}: replica removed as directed by the meta leader (ballot {})", gpid, directive.getBallot());
        } catch (IOException e) {
            LOG.error("{}: {} cannot be renamed; the replica will be found again at the next startup", gpid, path, e);
        }
        control.execute(() -> {
            table.remove(gpid);
            onRemoved.accept(gpid);
            table.settle(gpid);
        });
    }
}

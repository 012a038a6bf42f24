package dev.sluice.replica.lifecycle;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.disk.DataDirectory;
import dev.sluice.replica.driver.ReplicaServices;
import dev.sluice.replica.driver.Reports;
import dev.sluice.replica.replication.Configuration;
import dev.sluice.replica.rpc.GroupMessages;
import dev.sluice.replica.storage.ReplicaDirectory;
import dev.sluice.wire.internal.PartitionDirective;
import dev.sluice.wire.internal.ReplicaReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes replicas that the leader wants here, empty ones, also in the place of damaged ones. Belongs to the control loop. */
final class ReplicaCreator {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCreator.class);
    /** Of the configuration that a partition begins with: nobody has data yet. */
    private static final long FIRST_BALLOT = 1;

    private final ReplicaServices services;
    private final EventLoop control;
    private final ReplicaTable table;
    private final ReplicaOpener opener;
    private final Garbage garbage;
    private final Supplier<String> clusterId;
    private final Consumer<ReplicaReport> onReport;
    /**
     * What was said of primaries that could not be made. On that word the leader lets a secondary take over at any time, without waiting
     * for a lease: so it holds for the whole ballot. Once the cause is gone, the primary asks for a new ballot.
     */
    private final Map<Gpid, ReplicaReport> refusedPrimaries = new HashMap<>();

    private boolean mayLackReplicas;
    /** Directories into which no replica is to be written, and why. */
    private Map<Path, String> leftAlone = Map.of();

    /** @param mayLackReplicas see {@link Replicas} */
    ReplicaCreator(
            ReplicaServices services,
            EventLoop control,
            ReplicaTable table,
            ReplicaOpener opener,
            Garbage garbage,
            Supplier<String> clusterId,
            Consumer<ReplicaReport> onReport,
            boolean mayLackReplicas) {
        this.services = services;
        this.control = control;
        this.table = table;
        this.opener = opener;
        this.garbage = garbage;
        this.clusterId = clusterId;
        this.onReport = onReport;
        this.mayLackReplicas = mayLackReplicas;
    }

    /** What lies on the disks and is not open may keep new ones from being made. */
    void onFound(ReplicaDiscovery found) {
        mayLackReplicas |= found.isAnyUnreadable();
        leftAlone = found.leftAlone();
    }

    /** The leader gives the replica up under that ballot, so a refusal of an older one is no longer needed. */
    void onGivenUp(Gpid gpid, long ballot) {
        refusedPrimaries.computeIfPresent(gpid, (any, said) -> ballot > said.getBallot() ? null : said);
    }

    /** @param learns it gets its data from the others */
    void make(Gpid gpid, PartitionDirective directive, boolean learns) {
        ReplicaReport said = refusedPrimaries.get(gpid);
        if (said != null && directive.getBallot() <= said.getBallot()) {
            onReport.accept(said.deepCopy().setWantsNewBallot(canBeMade(gpid, directive)));
            return;
        }
        refusedPrimaries.remove(gpid);
        DamagedReplica damage = table.findDamaged(gpid);
        String refusal = refusal(damage, directive, learns);
        if (refusal != null) {
            refuse(gpid, directive, refusal);
            return;
        }
        ReplicaDirectory directory;
        try {
            DataDirectory home = damage == null ? place(gpid) : services.disks().of(damage.path());
            directory = new ReplicaDirectory(services.files(), home.path().resolve(gpid.toString()));
        } catch (IOException e) {
            LOG.error("{}: cannot be made: {}", gpid, e.getMessage());
            refuse(gpid, directive, String.valueOf(e.getMessage()));
            return;
        }
        String foreign = leftAlone.get(directory.path());
        if (foreign != null) {
            refuse(gpid, directive, foreign);
            return;
        }
        table.begin(gpid, directory.path(), directive);
        ReplicaDirectory.Identity identity =
                new ReplicaDirectory.Identity(clusterId.get(), gpid, directive.getApp(), Ballot.NONE);
        services.maintenance(directory.path()).execute(() -> {
            boolean isNew = damage == null && !services.files().exists(directory.path());
            try {
                if (damage != null) {
                    makeRoom(damage, directory.path());
                }
                directory.create(identity);
                opener.open(gpid, directory, identity, made -> {
                    table.putOpen(gpid, made);
                    table.settle(gpid);
                });
            } catch (IOException | RuntimeException e) {
                LOG.error("{}: cannot be made", gpid, e);
                if (isNew) {
                    deleteHalfMade(directory.path());
                }
                control.execute(() -> {
                    table.end(gpid);
                    refuse(gpid, directive, String.valueOf(e.getMessage()));
                });
            }
        });
    }

    private boolean canBeMade(Gpid gpid, PartitionDirective directive) {
        return refusal(table.findDamaged(gpid), directive, false) == null
                && services.disks().usable().stream()
                        .anyMatch(disk -> services.disks().refusal(disk.path()) == null
                                && !leftAlone.containsKey(disk.path().resolve(gpid.toString())));
    }

    private @Nullable String refusal(@Nullable DamagedReplica damage, PartitionDirective directive, boolean learns) {
        if (damage != null && !(learns && damage.mayBeReplaced())) {
            return damage.message();
        }
        // An empty one in its place would be taken for all that there is.
        return mayLackReplicas && !learns && directive.getBallot() > FIRST_BALLOT
                ? "not on this node, which lacks a data directory or cannot read all that is in it"
                : null;
    }

    private void refuse(Gpid gpid, PartitionDirective directive, String why) {
        ReplicaReport report = Reports.damaged(gpid, directive.getBallot(), why);
        Configuration wanted = GroupMessages.configuration(directive);
        if (services.self().equals(wanted.primary()) && !wanted.secondaries().isEmpty()) {
            refusedPrimaries.put(gpid, report);
        }
        onReport.accept(report);
    }

    private DataDirectory place(Gpid gpid) throws IOException {
        return services.disks()
                .place(
                        directory -> table.count(directory, each -> each.appId() == gpid.appId()),
                        directory -> table.count(directory, each -> true));
    }

    /** Puts the damaged one aside, or deletes what is left of an earlier try to make another in its place. */
    private void makeRoom(DamagedReplica damage, Path path) throws IOException {
        if (damage.isAside() || isGone(damage.path())) {
            damage.noteAside();
            services.files().deleteTree(path);
        } else {
            garbage.moveAside(damage.path(), Garbage.Kind.DAMAGED);
            damage.noteAside();
        }
    }

    /** Throws if the disk does not say so: then it may be there. */
    private boolean isGone(Path path) throws IOException {
        Path parent = Objects.requireNonNull(path.getParent(), "a replica lies in a data directory");
        return !services.files().list(parent).contains(String.valueOf(path.getFileName()));
    }

    /** The next start would take it for a replica, and it may be made on another disk now. */
    private void deleteHalfMade(Path path) {
        try {
            services.files().deleteTree(path);
        } catch (IOException e) {
            LOG.error("{}: what is there of a replica that could not be made cannot be deleted: remove it", path, e);
        }
    }
}

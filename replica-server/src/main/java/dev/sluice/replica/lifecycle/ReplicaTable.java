package dev.sluice.replica.lifecycle;

import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.disk.DataDirectory;
import dev.sluice.replica.driver.Replica;
import dev.sluice.wire.internal.PartitionDirective;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The registry of a node's replicas: open, damaged, and in transition. Open replicas may be looked up from any thread; everything else is
 * confined to the control loop.
 */
final class ReplicaTable {
    private final Consumer<PartitionDirective> directiveHandler;
    private final Map<Gpid, Replica> open = new ConcurrentSkipListMap<>();
    private final Map<Gpid, DamagedReplica> damaged = new TreeMap<>();
    private final Map<Gpid, Change> changes = new TreeMap<>();

    /** A replica that is being created, removed or reopened, with its newest deferred directive. */
    private static final class Change {
        private final CompletableFuture<@Nullable Void> over = new CompletableFuture<>();
        private final @Nullable Path path;
        private @Nullable PartitionDirective newest;
        /** A directive has arrived since the transition began. */
        private boolean receivedDirective;

        private Change(@Nullable Path path, @Nullable PartitionDirective newest) {
            this.path = path;
            this.newest = newest;
        }

        private void recordDirective(PartitionDirective directive) {
            newest = newer(newest, directive);
            receivedDirective = true;
        }
    }

    /** Creates the table; {@code directiveHandler} receives a replica's deferred directive, if any, when its transition ends. */
    ReplicaTable(Consumer<PartitionDirective> directiveHandler) {
        this.directiveHandler = directiveHandler;
    }

    /** Returns the directive with the higher ballot, or the later one on a tie. */
    static PartitionDirective newer(@Nullable PartitionDirective before, PartitionDirective received) {
        return before == null || before.getBallot() <= received.getBallot() ? received : before;
    }

    @Nullable
    Replica find(Gpid gpid) {
        return open.get(gpid);
    }

    Collection<Replica> open() {
        return open.values();
    }

    @Nullable
    DamagedReplica findDamaged(Gpid gpid) {
        return damaged.get(gpid);
    }

    Map<Gpid, DamagedReplica> damaged() {
        return damaged;
    }

    void putOpen(Gpid gpid, Replica replica) {
        damaged.remove(gpid);
        open.put(gpid, replica);
    }

    void putDamaged(Gpid gpid, DamagedReplica replica) {
        open.remove(gpid);
        damaged.put(gpid, replica);
    }

    void remove(Gpid gpid) {
        open.remove(gpid);
        damaged.remove(gpid);
    }

    boolean isChanging(Gpid gpid) {
        return changes.containsKey(gpid);
    }

    /**
     * Starts a transition (creation, removal or reopening), which lasts until {@link #endTransition} or {@link #settle}.
     *
     * @param path the replica's future directory; null if it needs none
     * @param newest the directive to apply afterwards
     */
    void beginTransition(Gpid gpid, @Nullable Path path, @Nullable PartitionDirective newest) {
        changes.put(gpid, new Change(path, newest));
    }

    /** Defers a directive for a replica in transition. Returns false if the replica is not in transition. */
    boolean defer(PartitionDirective directive) {
        Change change = changes.get(Wire.gpid(directive.getGpid()));
        if (change != null) {
            change.recordDirective(directive);
        }
        return change != null;
    }

    /** Defers a directive from before the transition, unless another has arrived since. */
    void deferIfNoneArrived(Gpid gpid, @Nullable PartitionDirective earlier) {
        Change change = changes.get(gpid);
        if (change != null && earlier != null && !change.receivedDirective) {
            change.recordDirective(earlier);
        }
    }

    /** Ends the transition and returns the deferred directive, if any. */
    @Nullable
    PartitionDirective endTransition(Gpid gpid) {
        Change change = changes.remove(gpid);
        if (change == null) {
            return null;
        }
        change.over.complete(null);
        return change.newest;
    }

    /** Ends the transition and applies the deferred directive, if any. */
    void settle(Gpid gpid) {
        PartitionDirective newest = endTransition(gpid);
        if (newest != null) {
            directiveHandler.accept(newest);
        }
    }

    /** Completes when all current transitions have ended. */
    CompletableFuture<Void> whenSettled() {
        return CompletableFuture.allOf(
                changes.values().stream().map(change -> change.over).toArray(CompletableFuture<?>[]::new));
    }

    /** Counts the matching replicas in a data directory, including those being created. */
    long count(DataDirectory directory, Predicate<Gpid> which) {
        long openCount = open.values().stream()
                .filter(replica -> which.test(replica.gpid()) && replica.path().startsWith(directory.path()))
                .count();
        long pendingCount = changes.entrySet().stream()
                .filter(each -> which.test(each.getKey()) && !open.containsKey(each.getKey()))
                .filter(each ->
                        each.getValue().path != null && each.getValue().path.startsWith(directory.path()))
                .count();
        return openCount + pendingCount;
    }

    /** The partitions that have a replica in the data directory, including those being created there or completing a move to or from it. */
    Set<Gpid> partitionsIn(DataDirectory directory) {
        Set<Gpid> partitions = new TreeSet<>();
        BiConsumer<Gpid, @Nullable Path> add = (gpid, path) -> {
            if (path != null && path.startsWith(directory.path())) {
                partitions.add(gpid);
            }
        };
        damaged.forEach((gpid, replica) -> add.accept(gpid, replica.path()));
        changes.forEach((gpid, change) -> add.accept(gpid, change.path));
        open.forEach((gpid, replica) -> add.accept(gpid, replica.path()));
        return partitions;
    }

    void clear() {
        open.clear();
    }
}

package dev.sluice.replica.lifecycle;

import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.disk.DataDirectory;
import dev.sluice.replica.driver.Replica;
import dev.sluice.wire.internal.PartitionDirective;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Which replicas a node has: those that are open, those that are damaged, and those that change between the two, come or go. The
 * open ones may be looked up from any thread; all else belongs to the node's control loop.
 */
final class ReplicaTable {
    private final Consumer<PartitionDirective> obey;
    private final Map<Gpid, Replica> open = new ConcurrentSkipListMap<>();
    private final Map<Gpid, DamagedReplica> damaged = new TreeMap<>();
    private final Map<Gpid, Change> changes = new TreeMap<>();

    /** A replica that is being made, given up or opened again, and the newest that was said of it meanwhile. */
    private static final class Change {
        private final CompletableFuture<@Nullable Void> over = new CompletableFuture<>();
        private final @Nullable Path path;
        private @Nullable PartitionDirective newest;
        /** Something came since this began. */
        private boolean heardMore;

        private Change(@Nullable Path path, @Nullable PartitionDirective newest) {
            this.path = path;
            this.newest = newest;
        }

        private void hear(PartitionDirective directive) {
            newest = newer(newest, directive);
            heardMore = true;
        }
    }

    /** @param obey gets the newest directive for a replica that has changed, if one is waiting */
    ReplicaTable(Consumer<PartitionDirective> obey) {
        this.obey = obey;
    }

    /** What counts of two directives for a partition, of which the second came later. */
    static PartitionDirective newer(@Nullable PartitionDirective before, PartitionDirective said) {
        return before == null || before.getBallot() <= said.getBallot() ? said : before;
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
     * A replica is being made, given up or opened again from here to {@link #end} or {@link #settle}.
     *
     * @param path where it will lie; null if it will not
     * @param newest what it is to obey then
     */
    void begin(Gpid gpid, @Nullable Path path, @Nullable PartitionDirective newest) {
        changes.put(gpid, new Change(path, newest));
    }

    /** Keeps a directive for a replica that is changing; false if it is not. */
    boolean keep(PartitionDirective directive) {
        Change change = changes.get(Wire.gpid(directive.getGpid()));
        if (change != null) {
            change.hear(directive);
        }
        return change != null;
    }

    /** What a replica that is changing was told last counts, unless something came here since. */
    void keepIfNothingCame(Gpid gpid, @Nullable PartitionDirective toldLast) {
        Change change = changes.get(gpid);
        if (change != null && toldLast != null && !change.heardMore) {
            change.hear(toldLast);
        }
    }

    /** The replica is there, or is gone. Returns the newest that was said of it meanwhile. */
    @Nullable
    PartitionDirective end(Gpid gpid) {
        Change change = changes.remove(gpid);
        if (change == null) {
            return null;
        }
        change.over.complete(null);
        return change.newest;
    }

    /** The replica is there, or is gone, and obeys the newest that was said of it meanwhile. */
    void settle(Gpid gpid) {
        PartitionDirective newest = end(gpid);
        if (newest != null) {
            obey.accept(newest);
        }
    }

    /** Done when all changes are over that are under way now. */
    CompletableFuture<Void> whenSettled() {
        return CompletableFuture.allOf(
                changes.values().stream().map(change -> change.over).toArray(CompletableFuture<?>[]::new));
    }

    /** Replicas in a directory, also those on their way. */
    long count(DataDirectory directory, Predicate<Gpid> which) {
        long there = open.values().stream()
                .filter(replica -> which.test(replica.gpid()) && replica.path().startsWith(directory.path()))
                .count();
        long coming = changes.entrySet().stream()
                .filter(each -> which.test(each.getKey()) && !open.containsKey(each.getKey()))
                .filter(each ->
                        each.getValue().path != null && each.getValue().path.startsWith(directory.path()))
                .count();
        return there + coming;
    }

    void clear() {
        open.clear();
    }
}

package dev.sluice.replica.driver;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.replication.Configuration;
import dev.sluice.replica.replication.Effect;
import dev.sluice.replica.replication.Limits;
import dev.sluice.replica.replication.RecentMutations;
import dev.sluice.replica.replication.Role;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.replication.Step;
import dev.sluice.replica.storage.OpenedReplica;
import dev.sluice.wire.internal.AppDescription;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a replica's current {@link Role}, dispatches its effects and publishes the resulting view. Confined to the replica's event loop,
 * except that any thread may read the view.
 */
final class RoleDriver implements RoleHost {
    private static final Logger LOG = LoggerFactory.getLogger(RoleDriver.class);

    private final Gpid gpid;
    private final EventLoop loop;
    private final RecentMutations recentMutations;
    private final Consumer<Effect> performer;
    private final Runnable onViewChanged;
    private final Runnable onMember;
    private Role role;
    private Ballot primarySince = Ballot.NONE;
    private @Nullable AppDescription app;
    private volatile ReplicaView view;
    private volatile boolean closed;
    private volatile long inheritedDecree;
    private final AtomicInteger fences = new AtomicInteger();

    /** @param onMember runs when the replica has become primary or secondary */
    RoleDriver(
            ReplicaServices services,
            Gpid gpid,
            EventLoop loop,
            OpenedReplica opened,
            Consumer<Effect> performer,
            Runnable onViewChanged,
            Runnable onMember) {
        this.gpid = gpid;
        this.loop = loop;
        this.performer = performer;
        this.onViewChanged = onViewChanged;
        this.onMember = onMember;
        Limits limits = services.storage().settings().limits();
        this.recentMutations = new RecentMutations(
                limits, opened.engine().status().appliedDecree(), opened.uncommitted(), loop.wallMs() * 1000);
        recentMutations.recoverCommittedBallot(opened.appliedBallot());
        this.role = Role.initial(services.self(), recentMutations, limits, services.prepares()::state);
        this.view = newView(false);
    }

    RecentMutations recentMutations() {
        return recentMutations;
    }

    @Override
    public Role role() {
        return role;
    }

    @Override
    public Ballot primarySince() {
        return primarySince;
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    /** Thread-safe. */
    ReplicaView view() {
        // In this order: a fence ends only after the view has changed.
        boolean isFenced = isFenced();
        ReplicaView now = view;
        return isFenced ? new ReplicaView(now.role(), false, now.configuration(), now.app()) : now;
    }

    /** Thread-safe. */
    boolean isFenced() {
        return fences.get() > 0;
    }

    /** See {@link Replica#fence}. Thread-safe. */
    void fence(CompletableFuture<?> queued) {
        fences.incrementAndGet();
        var _ = queued.whenComplete((result, failure) -> loop.execute(() -> {
            if (fences.decrementAndGet() == 0 && !closed) {
                onViewChanged.run();
            }
        }));
    }

    /** The end of the log when the replica last became a secondary, or a primary without having been a member. Thread-safe. */
    long inheritedDecree() {
        return inheritedDecree;
    }

    /** A decree after which nothing has been acknowledged to a client. */
    long acknowledgedBound() {
        boolean withholds = role.configuration().lacksMembers() && role.status().serving();
        return withholds ? recentMutations.committed() : recentMutations.prepared();
    }

    /** The app description from the latest directive; null before the first. */
    @Nullable
    AppDescription app() {
        return app;
    }

    /** Applies a configuration from the leader. Returns false if it is ignored because its ballot is old or the replica is closed. */
    boolean onDirective(Configuration wanted, AppDescription described) {
        if (closed) {
            return false;
        }
        if (wanted.ballot().isOlderThan(role.configuration().ballot())) {
            LOG.debug(
                    "{}: ignoring a directive with stale ballot {}; the current ballot is {}",
                    gpid,
                    wanted.ballot(),
                    role.configuration().ballot());
            return false;
        }
        app = described;
        perform(role.onDirective(wanted, loop.nowMs()));
        return true;
    }

    /** Called when the leader's full list of directives omits this replica. */
    void onOmittedFromDirectives() {
        if (!closed && role.name() != RoleName.INACTIVE && role.name() != RoleName.ERROR) {
            perform(role.onDirective(role.configuration().withoutReplicas(), loop.nowMs()));
        }
    }

    void onTick() {
        perform(role.onTick(loop.nowMs()));
    }

    @Override
    public void fail(String message) {
        if (!closed) {
            perform(role.onFailure(message, loop.nowMs()));
        }
    }

    @Override
    public void damaged(String message) {
        if (!closed) {
            LOG.error("{}: the replica is damaged: {}", gpid, message);
            perform(role.onDamage(message, loop.nowMs()));
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void perform(Step step) {
        Role before = role;
        role = step.next();
        if (role.name() == RoleName.PRIMARY && before.name() != RoleName.PRIMARY) {
            primarySince = role.configuration().ballot();
        }
        if (!step.why().isEmpty()) {
            LOG.info(
                    "{}: {} -> {} ({}), committed {}, prepared {}",
                    gpid,
                    before.name(),
                    role.name(),
                    step.why(),
                    recentMutations.committed(),
                    recentMutations.prepared());
        }
        if (role.name() == RoleName.SECONDARY) {
            // A new primary may replace the end of the log with fewer mutations.
            long limit = before.name() == RoleName.SECONDARY ? inheritedDecree : Long.MAX_VALUE;
            inheritedDecree = Math.min(limit, recentMutations.prepared());
        } else if (role.name() == RoleName.PRIMARY
                && before.name() != RoleName.PRIMARY
                && before.name() != RoleName.SECONDARY) {
            inheritedDecree = recentMutations.prepared();
        }
        boolean stillServes = view.serving() && role == before && role.status().serving();
        ReplicaView next = newView(stillServes);
        boolean changed = !next.equals(view);
        if (changed) {
            view = next;
        }
        try {
            step.effects().forEach(performer);
        } catch (RuntimeException e) {
            LOG.error("{}: a replication action failed", gpid, e);
            loop.execute(() -> fail("a replication action failed: " + e.getMessage()));
        }
        if (changed) {
            onViewChanged.run();
        }
        if (role.name() != before.name() && (role.name() == RoleName.PRIMARY || role.name() == RoleName.SECONDARY)) {
            onMember.run();
        }
    }

    /** Starts serving clients, once a new primary has applied its inherited mutations. */
    void serve() {
        view = newView(true);
        onViewChanged.run();
    }

    /** Stops serving while the engine is unreadable. */
    void stopServing() {
        view = newView(false);
        onViewChanged.run();
    }

    /** Stops serving for good. Lookups still find the replica until it is removed from disk, and it must not return stale data. */
    void close() {
        closed = true;
        view = newView(false);
    }

    private ReplicaView newView(boolean serving) {
        return new ReplicaView(role.name(), serving, role.configuration(), app);
    }
}

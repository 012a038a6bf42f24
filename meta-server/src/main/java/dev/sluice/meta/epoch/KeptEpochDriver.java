package dev.sluice.meta.epoch;

import dev.sluice.common.HostPort;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.epoch.app.KeptEpochStatus;
import dev.sluice.meta.epoch.app.KeptEpochs;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.leader.StateListener;
import dev.sluice.meta.node.ReportListener;
import dev.sluice.meta.state.MetaRecord;
import dev.sluice.meta.state.MetaState;
import dev.sluice.meta.state.Partition;
import dev.sluice.wire.internal.ReplicaReport;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Feeds {@link KeptEpochs} while this server leads, and releases expired epochs. Confined to the leader's event loop. */
public final class KeptEpochDriver implements StateListener, ReportListener {
    private static final Logger LOG = LoggerFactory.getLogger(KeptEpochDriver.class);
    private static final long TICK_MS = 1_000;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final Predicate<HostPort> isDead;
    private final KeptEpochs kept = new KeptEpochs();
    private long term;

    public KeptEpochDriver(MetaLeader leader, EventLoop loop, Predicate<HostPort> isDead) {
        this.leader = leader;
        this.loop = loop;
        this.isDead = isDead;
    }

    KeptEpochStatus status(MetaState state, int appId, long epoch) {
        return kept.status(state, appId, epoch, isDead);
    }

    /** Describes a kept epoch that would be unreadable without the {@code leaving} members; empty if there is none. */
    public Optional<String> findOnlyCopy(MetaState state, Partition partition, Collection<HostPort> leaving) {
        return kept.findOnlyCopy(state, partition, leaving);
    }

    @Override
    public void onLeading(long newTerm, MetaState state) {
        term = newTerm;
        tick(newTerm);
    }

    @Override
    public void onCommitted(MetaState before, MetaState after, List<MetaRecord> records) {
        kept.retainApps(after);
    }

    @Override
    public void onLeadershipLost() {
        term = 0;
        kept.clear();
    }

    @Override
    public void onReport(HostPort node, long incarnation, ReplicaReport report) {
        kept.onReport(node, incarnation, report);
    }

    private void tick(long mine) {
        if (term != mine) {
            return;
        }
        loop.schedule(TICK_MS, () -> tick(mine));
        long agreedMs = leader.clock().lastAgreedMs();
        if (!KeptEpochs.expire(leader.state(), agreedMs).isEmpty()) {
            var _ = leader.submit((state, wallMs) -> new Decision<>(true, KeptEpochs.expire(state, agreedMs)))
                    .exceptionally(failure -> {
                        LOG.warn("Expired epochs could not be released: {}", failure.toString());
                        return false;
                    });
        }
    }
}

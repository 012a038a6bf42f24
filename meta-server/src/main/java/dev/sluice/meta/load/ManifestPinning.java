package dev.sluice.meta.load;

import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.load.app.LoadChange;
import dev.sluice.bulkload.load.app.ManifestPin;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.leader.MetaLeader;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the manifests of a load and commits their digests in batches. Fails the load if they cannot be read or the nodes lack disk space.
 * Confined to the leader's event loop.
 */
final class ManifestPinning {
    private static final Logger LOG = LoggerFactory.getLogger(ManifestPinning.class);

    private final MetaLeader leader;
    private final EventLoop loop;
    private final ReplicaServerAccess nodes;
    private final ManifestReader manifests;
    private final LoadDecisions decisions;
    /** The ids of loads whose manifests are being read or committed, so that they are not read twice. */
    private final Set<Long> reading = new HashSet<>();

    ManifestPinning(
            MetaLeader leader,
            EventLoop loop,
            ReplicaServerAccess nodes,
            ManifestReader manifests,
            LoadDecisions decisions) {
        this.leader = leader;
        this.loop = loop;
        this.nodes = nodes;
        this.manifests = manifests;
        this.decisions = decisions;
    }

    void onLeading() {
        reading.clear();
    }

    /** Starts reading the manifests if the load needs them and no read is in progress. */
    void consider(AppLoad load) {
        long loadId = load.loadId();
        int appId = load.plan().appId();
        if (!load.needsManifests() || !reading.add(loadId)) {
            return;
        }
        manifests.read(
                load,
                leader.state().format(),
                pins -> loop.execute(() -> pin(appId, loadId, pins, 0)),
                error -> loop.execute(() -> {
                    reading.remove(loadId);
                    LOG.warn("app {}: load {}: {}", appId, loadId, error);
                    var unused = decisions.change(appId, now -> now.decideFailed(loadId, error));
                }));
    }

    private void pin(int appId, long loadId, List<ManifestPin> pins, int from) {
        if (!decisions.isLeading()) {
            return;
        }
        int next = AppLoad.nextToPin(from, pins.size());
        var unused = decisions
                .change(appId, load -> pinOrRefuse(load, loadId, pins, from))
                .whenComplete((changed, failure) -> {
                    if (next < pins.size() && Boolean.TRUE.equals(changed)) {
                        pin(appId, loadId, pins, next);
                    } else {
                        reading.remove(loadId);
                    }
                });
    }

    private List<LoadChange> pinOrRefuse(AppLoad load, long loadId, List<ManifestPin> pins, int from) {
        if (!load.needsManifests()) {
            // Not deferred to the reply: the load may have resumed by then and would wait for this read.
            reading.remove(loadId);
        }
        Optional<LoadError> shortage = from == 0 ? SpaceCheck.findShortage(load, pins, nodes) : Optional.empty();
        shortage.ifPresent(error -> LOG.warn("app {}: load {}: {}", load.plan().appId(), loadId, error));
        return shortage.map(error -> load.decideFailed(loadId, error))
                .orElseGet(() ->
                        load.decideManifests(loadId, pins, from, leader.state().format()));
    }
}

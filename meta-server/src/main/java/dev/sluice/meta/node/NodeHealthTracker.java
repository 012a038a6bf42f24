package dev.sluice.meta.node;

import dev.sluice.common.HostPort;
import dev.sluice.meta.guardian.NodeHealth;
import dev.sluice.meta.guardian.Reachability;
import dev.sluice.meta.guardian.Sickness;
import dev.sluice.meta.guardian.SicknessDetector;
import dev.sluice.wire.internal.Beat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link SicknessDetector} for one leader term, and logs its verdicts. Confined to the leader's event loop. */
final class NodeHealthTracker {
    private static final Logger LOG = LoggerFactory.getLogger(NodeHealthTracker.class);

    private final SicknessDetector detector;
    private final Map<HostPort, Beat> beats = new TreeMap<>();
    private volatile Map<HostPort, NodeHealth> verdicts = Map.of();
    private long judgedAtMs;
    private volatile boolean requiresSignatures;
    private Reachability links = new Reachability(Map.of(), Map.of(), "");

    NodeHealthTracker(long nowMs, SicknessDetector detector) {
        this.detector = detector;
        judgedAtMs = nowMs;
    }

    void onHeartbeat(HostPort node, Beat beat, long nowMs) {
        if (!beat.isSetDisks()) {
            beats.remove(node);
        } else if (beats.put(node, beat) == null && beat.getBarredSize() > 0) {
            detector.restore(node, beat.getBarred());
            judge(nowMs, links);
        }
    }

    void onDead(HostPort node) {
        beats.remove(node);
    }

    void forget(HostPort node) {
        beats.remove(node);
        detector.forget(node);
    }

    /** Returns true if a condition has changed, or another server is examined. */
    boolean judge(long nowMs, Reachability probed) {
        links = probed;
        requiresSignatures = beats.values().stream().anyMatch(Beat::isRequiresSignatures);
        List<Sickness> before = sicknesses();
        long examinedBefore = countExamined();
        verdicts = detector.advance(nowMs - judgedAtMs, beats, links);
        judgedAtMs = nowMs;
        Map<String, Sickness> earlier = new TreeMap<>();
        before.forEach(sickness -> earlier.put(sickness.subject(), sickness));
        boolean changed = countExamined() > examinedBefore;
        for (Sickness sickness : sicknesses()) {
            Sickness was = earlier.remove(sickness.subject());
            if (was == null || was.condition() != sickness.condition()) {
                LOG.warn(
                        "{} is {}: {}", sickness.subject(), sickness.condition().word(), sickness.evidence());
                changed = true;
            }
        }
        earlier.values().stream()
                .filter(sickness -> beats.containsKey(sickness.node()))
                .forEach(sickness -> LOG.info(
                        "{} is no longer {}",
                        sickness.subject(),
                        sickness.condition().word()));
        return changed || !earlier.isEmpty();
    }

    private long countExamined() {
        return verdicts.values().stream().filter(NodeHealth::isExamined).count();
    }

    /** Thread-safe. */
    boolean requiresSignatures() {
        return requiresSignatures;
    }

    boolean hasTransfers() {
        return links.hasTransfers();
    }

    NodeHealth of(HostPort node) {
        return verdicts.getOrDefault(node, NodeHealth.UNKNOWN);
    }

    /** Thread-safe. */
    List<Sickness> sicknesses() {
        return verdicts.values().stream()
                .flatMap(health -> health.sicknesses().stream())
                .toList();
    }
}

package dev.sluice.replica;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.config.ClusterValue;
import dev.sluice.common.config.ClusterValueApplier;
import dev.sluice.replica.disk.DataDirectories;
import dev.sluice.replica.disk.DiskStatus;
import dev.sluice.replica.driver.AppSpace;
import dev.sluice.replica.lifecycle.Replicas;
import dev.sluice.replica.node.NodeStream;
import dev.sluice.wire.internal.Beat;
import dev.sluice.wire.internal.ClusterOption;
import dev.sluice.wire.internal.DiskReport;
import dev.sluice.wire.internal.EpochOrder;
import dev.sluice.wire.internal.PartitionDirective;
import dev.sluice.wire.internal.ReplicaOnDisk;
import dev.sluice.wire.internal.ReplicaReport;
import dev.sluice.wire.internal.SetAsideCopy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** Connects the replicas to the node stream: forwards directives to the replicas and reports to the meta leader. */
final class NodeStreamAdapter implements Replicas.Listener, NodeStream.Node {
    private final DataDirectories data;
    private final AppSpace space;
    private final ClusterValueApplier clusterValues;
    private final String rack;
    private final Consumer<Beat> describeServer;
    private final IntSupplier publishesMax;
    private volatile @Nullable Replicas replicas;
    private volatile @Nullable NodeStream stream;
    private volatile @Nullable HealthMonitor health;

    NodeStreamAdapter(
            DataDirectories data,
            AppSpace space,
            ClusterValueApplier clusterValues,
            String rack,
            Consumer<Beat> describeServer,
            IntSupplier publishesMax) {
        this.data = data;
        this.space = space;
        this.clusterValues = clusterValues;
        this.rack = rack;
        this.describeServer = describeServer;
        this.publishesMax = publishesMax;
    }

    void connect(Replicas replicasOfNode, NodeStream streamOfNode, HealthMonitor healthOfNode) {
        health = healthOfNode;
        replicas = replicasOfNode;
        stream = streamOfNode;
    }

    @Override
    public void onReport(ReplicaReport report) {
        NodeStream up = stream;
        if (up != null) {
            up.onReport(report);
        }
    }

    @Override
    public void onRemoved(Gpid gpid) {
        NodeStream up = stream;
        if (up != null) {
            up.onRemoved(gpid);
        }
    }

    @Override
    public void onEpoch(Gpid gpid, long epoch) {
        NodeStream up = stream;
        if (up != null) {
            up.onEpoch(gpid, epoch);
        }
    }

    @Override
    public void onEpochs(EpochOrder order) {
        Replicas down = replicas;
        if (down != null) {
            down.onEpochs(order);
        }
    }

    @Override
    public CompletableFuture<List<ReplicaOnDisk>> onDisk() {
        Replicas down = replicas;
        return down == null ? CompletableFuture.completedFuture(List.of()) : down.inventory();
    }

    @Override
    public CompletableFuture<List<ReplicaReport>> reports() {
        Replicas down = replicas;
        return down == null ? CompletableFuture.completedFuture(List.of()) : down.reports();
    }

    @Override
    public void onDirective(PartitionDirective directive) {
        Replicas down = replicas;
        if (down != null) {
            down.onDirective(directive);
        }
    }

    @Override
    public void onListed(Set<Gpid> named) {
        Replicas down = replicas;
        if (down != null) {
            down.onListed(named);
        }
    }

    @Override
    public void describeHealth(Beat beat) {
        Objects.requireNonNull(health).describe(beat);
        describeServer.accept(beat.setAppSizes(space.sizes()));
    }

    @Override
    public void onOptions(Map<String, ClusterOption> options) {
        Map<String, ClusterValue> values = new TreeMap<>();
        options.forEach((name, set) -> values.put(name, new ClusterValue(set.getValue(), set.getSetAtMs())));
        clusterValues.apply(values);
    }

    @Override
    public void onOverQuota(List<Integer> appIds) {
        space.setOverQuota(appIds);
    }

    @Override
    public void onBarred(List<String> paths) {
        Objects.requireNonNull(health).onBarred(paths);
    }

    @Override
    public void onPeers(List<HostPort> peers) {
        Objects.requireNonNull(health).onPeers(peers);
    }

    @Override
    public List<SetAsideCopy> setAside() {
        return Objects.requireNonNull(replicas).trash().copies();
    }

    @Override
    public Set<Gpid> discardable() {
        return Objects.requireNonNull(replicas).trash().discardable();
    }

    @Override
    public void onDiscard(Set<Gpid> partitions, Map<String, Long> timelines, Set<String> expired) {
        Objects.requireNonNull(replicas).trash().discard(partitions, timelines, expired);
    }

    @Override
    public String rack() {
        return rack;
    }

    @Override
    public boolean areDisksFull() {
        return data.areAllFull();
    }

    @Override
    public int publishesMax() {
        return publishesMax.getAsInt();
    }

    @Override
    public long replicasMax() {
        return data.replicasMax();
    }

    @Override
    public List<DiskReport> disks() {
        Replicas down = replicas;
        return data.statuses().stream()
                .map(disk -> new DiskReport(
                                disk.directory().tag(),
                                disk.directory().path().toString(),
                                disk.capacityBytes(),
                                // The leader must not refuse a load that fits once the caches are evicted.
                                disk.availableBytes() + data.reclaimableBytes(disk.directory()),
                                down == null ? 0 : down.countIn(disk.directory()))
                        .setTrouble(disk.trouble())
                        .setDevice(data.device(disk.directory()))
                        .setPartitions(partitionsIn(disk)))
                .toList();
    }

    private @Nullable List<String> partitionsIn(DiskStatus disk) {
        Replicas down = replicas;
        if (down == null || data.usable().size() == 1 || disk.capacityBytes() == 0) {
            return null;
        }
        return down.all().stream()
                .filter(replica -> replica.path().startsWith(disk.directory().path()))
                .map(replica -> replica.gpid().toString())
                .toList();
    }
}

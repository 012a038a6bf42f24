package dev.sluice.replica.node;

import dev.sluice.common.Gpid;
import dev.sluice.wire.internal.EndedEpoch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Buffers the epochs ended by this node's primaries until they are sent to the meta leader, with one entry per app and epoch. */
final class EndedEpochs {
    private final Map<Integer, Map<Long, List<Integer>>> partitions = new TreeMap<>();

    void add(Gpid gpid, long epoch) {
        partitions
                .computeIfAbsent(gpid.appId(), app -> new TreeMap<>())
                .computeIfAbsent(epoch, number -> new ArrayList<>())
                .add(gpid.partitionIndex());
    }

    boolean isEmpty() {
        return partitions.isEmpty();
    }

    List<EndedEpoch> take() {
        List<EndedEpoch> all = new ArrayList<>();
        partitions.forEach(
                (app, epochs) -> epochs.forEach((epoch, which) -> all.add(new EndedEpoch(app, epoch, which))));
        partitions.clear();
        return all;
    }
}

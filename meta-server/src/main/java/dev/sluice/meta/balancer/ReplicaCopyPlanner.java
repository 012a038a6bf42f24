package dev.sluice.meta.balancer;

import dev.sluice.common.HostPort;
import dev.sluice.meta.balancer.ProjectedPlacement.AppLayout;
import dev.sluice.meta.balancer.ProjectedPlacement.Tally;
import dev.sluice.meta.state.Configuration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Finds the next replica to copy. The target has at least two fewer replicas of the app than the source or, in a balanced app, one fewer of
 * the app and at least two fewer in total. Both cases reduce a sum of squares, which guarantees termination.
 */
final class ReplicaCopyPlanner {
    private ReplicaCopyPlanner() {}

    /** A replica of a partition to move from one node to another. */
    record Copy(Configuration configuration, HostPort from, HostPort to) {}

    static Optional<Copy> next(AppLayout app, ProjectedPlacement layout) {
        Tally tally = app.tally();
        Tally total = layout.total();
        List<Pair> pairs = new ArrayList<>();
        for (HostPort from : layout.nodes()) {
            for (HostPort to : layout.nodes()) {
                int ofApp = tally.replicas(from) - tally.replicas(to);
                int ofAll = total.replicas(from) - total.replicas(to);
                if (ofApp >= 2 || (ofApp == 1 && ofAll >= 2)) {
                    pairs.add(new Pair(from, to, ofApp, ofAll));
                }
            }
        }
        pairs.sort(Comparator.comparingInt(Pair::ofApp)
                .thenComparingInt(Pair::ofAll)
                .reversed()
                .thenComparing(Pair::from)
                .thenComparing(Pair::to));
        List<Configuration> movable = app.movable();
        return pairs.stream().flatMap(pair -> find(pair, movable).stream()).findFirst();
    }

    /** Prefers a secondary, whose removal clients do not notice. */
    private static Optional<Copy> find(Pair pair, List<Configuration> movable) {
        return movable.stream()
                .filter(now -> now.hasMember(pair.from()) && !now.hasMember(pair.to()))
                .min(Comparator.comparing(now -> now.isPrimary(pair.from())))
                .map(now -> new Copy(now, pair.from(), pair.to()));
    }

    private record Pair(HostPort from, HostPort to, int ofApp, int ofAll) {}
}

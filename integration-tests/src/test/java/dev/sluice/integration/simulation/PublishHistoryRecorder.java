package dev.sluice.integration.simulation;

import dev.sluice.common.Gpid;
import dev.sluice.integration.linearizability.History;
import dev.sluice.integration.linearizability.Operation;
import dev.sluice.integration.linearizability.Operation.Put;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Adds loads to the clients' histories: a publish counts as a write to each key that it changes.
 *
 * <p>The write starts when the first engine applies the publish, because it cannot be read earlier. It ends when a primary has applied it,
 * because no later read or write can miss it. A lagging replica cannot break this, because a new primary serves only after applying
 * everything it has prepared.
 */
final class PublishHistoryRecorder {
    private static final String CLIENT = "load";
    private static final int APP_ID = 1;

    private final List<Publishing> underWay = new ArrayList<>();
    private final List<Publishing> done = new ArrayList<>();

    /**
     * One publish in one partition.
     *
     * @param values the new values of the changed keys; null means absent
     */
    private record Publishing(
            Gpid gpid, long decree, Map<String, @Nullable String> values, long begunAt, long endedAt) {}

    /** Records that the first engine has applied a publish. Restored apps are ignored, because clients never read them. */
    void begun(Gpid gpid, long decree, Map<String, @Nullable String> values, long at) {
        if (gpid.appId() != APP_ID) {
            return;
        }
        underWay.add(new Publishing(gpid, decree, values, at, Operation.NEVER));
    }

    /** A primary has applied everything up to that decree. */
    void appliedByPrimary(Gpid gpid, long decree, long at) {
        for (int i = underWay.size() - 1; i >= 0; i--) {
            Publishing each = underWay.get(i);
            if (each.gpid().equals(gpid) && each.decree() <= decree) {
                underWay.remove(i);
                done.add(new Publishing(gpid, each.decree(), each.values(), each.begunAt(), at));
            }
        }
    }

    /** Adds all publishes to the history. Call it once the cluster is healthy, when a primary must have applied each one. */
    void addTo(History history) {
        if (!underWay.isEmpty()) {
            throw new AssertionError("no primary has applied " + underWay);
        }
        done.forEach(each -> each.values()
                .forEach((key, value) ->
                        history.add(key, new Operation(CLIENT, new Put(value), each.begunAt(), each.endedAt()))));
    }
}

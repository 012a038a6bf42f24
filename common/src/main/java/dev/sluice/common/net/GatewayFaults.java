package dev.sluice.common.net;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a Redis gateway's probes of the replica servers have found.
 *
 * @param medianLateMs for how much of the last 30 s probes were overdue, on the median link
 * @param primaryLateMs the same on the worst link to a server with primaries
 * @param silentServers how many servers with primaries do not answer, or have no meta leader
 */
public record GatewayFaults(int medianLateMs, int primaryLateMs, int silentServers) {
    public static final GatewayFaults NONE = new GatewayFaults(0, 0, 0);

    /** Empty if the values are absent or malformed. */
    public static Optional<GatewayFaults> fromWire(@Nullable List<Integer> values) {
        return values == null || values.size() < 3 || Collections.min(values) < 0
                ? Optional.empty()
                : Optional.of(new GatewayFaults(values.get(0), values.get(1), values.get(2)));
    }

    public List<Integer> toWire() {
        return List.of(medianLateMs, primaryLateMs, silentServers);
    }
}

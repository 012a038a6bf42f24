package dev.sluice.common.net;

import dev.sluice.wire.admin.ClusterInfoRequest;
import dev.sluice.wire.admin.ClusterInfoResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The latest probe results of the Redis gateways, which the meta leader keeps in memory. Their summary lets a gateway tell its own faults
 * from those that all gateways share. Thread-safe.
 */
public final class GatewayReports {
    private static final int GATEWAYS_MAX = 10_000;
    private static final long KEPT_MS = 5_000;
    private static final long SUMMARY_GAP_MS = 100;

    private final Map<Long, Report> reports = new HashMap<>();
    private long nextSummaryMs = Long.MIN_VALUE;
    private @Nullable GatewayFaults shared;

    private record Report(long atMs, @Nullable GatewayFaults faults) {}

    /** Stores the request's report, if it has one, and adds the summary to the reply. */
    public synchronized ClusterInfoResponse exchange(
            ClusterInfoRequest request, ClusterInfoResponse reply, long nowMs) {
        if (request.isSetGatewayId()
                && (reports.size() < GATEWAYS_MAX || reports.containsKey(request.getGatewayId()))) {
            reports.put(
                    request.getGatewayId(),
                    new Report(
                            nowMs, GatewayFaults.fromWire(request.getFaults()).orElse(null)));
        }
        if (nowMs >= nextSummaryMs) {
            nextSummaryMs = nowMs + SUMMARY_GAP_MS;
            reports.values().removeIf(report -> nowMs - report.atMs() > KEPT_MS);
            shared = summarize();
        }
        return reports.isEmpty()
                ? reply
                : reply.setGatewayCount(reports.size()).setSharedFaults(shared == null ? null : shared.toWire());
    }

    private @Nullable GatewayFaults summarize() {
        List<GatewayFaults> all = reports.values().stream()
                .map(Report::faults)
                .filter(Objects::nonNull)
                .toList();
        return all.size() < 2
                ? null
                : new GatewayFaults(
                        lowerQuartile(all, GatewayFaults::medianLateMs),
                        lowerQuartile(all, GatewayFaults::primaryLateMs),
                        lowerQuartile(all, GatewayFaults::silentServers));
    }

    /** The minimum for up to four gateways. Among many, a few lucky ones could not serve all clients. */
    private static int lowerQuartile(List<GatewayFaults> all, ToIntFunction<GatewayFaults> measure) {
        return all.stream().mapToInt(measure).sorted().toArray()[(all.size() - 1) / 4];
    }
}

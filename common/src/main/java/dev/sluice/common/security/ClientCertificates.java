package dev.sluice.common.security;

import dev.sluice.common.Internal;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Records when the certificates of a server's clients expire, so that an alert can fire beforehand. Thread-safe. */
@Internal
public final class ClientCertificates {
    /** A nightly job is connected only briefly, so its certificate is remembered until its next run. */
    private static final Duration REMEMBERED = Duration.ofHours(25);

    private static final int REMEMBERED_USERS_MAX = 1000;

    /** A certificate, with the first expiry among itself and the issuers that the client sent. */
    public record Presented(String user, Instant validUntil) {}

    private record Latest(Presented certificate, Instant connected) {}

    private final Map<Presented, Integer> openConnections = new HashMap<>();
    /** The user who connected first comes first. */
    private final Map<String, Latest> latestByUser = new LinkedHashMap<>();

    public synchronized void connected(Presented certificate, Instant now) {
        openConnections.merge(certificate, 1, Integer::sum);
        latestByUser.remove(certificate.user());
        latestByUser.put(certificate.user(), new Latest(certificate, now));
        if (latestByUser.size() > REMEMBERED_USERS_MAX) {
            latestByUser.remove(latestByUser.keySet().iterator().next());
        }
    }

    public synchronized void disconnected(Presented certificate) {
        openConnections.computeIfPresent(certificate, (same, count) -> count == 1 ? null : count - 1);
    }

    /** Returns each user's first expiry among the open connections and the latest recent one. */
    public synchronized Map<String, Instant> expiries(Instant now) {
        latestByUser
                .values()
                .removeIf(latest -> latest.connected().plus(REMEMBERED).isBefore(now));
        Map<String, Instant> first = new HashMap<>();
        Stream.concat(
                        openConnections.keySet().stream(),
                        latestByUser.values().stream().map(Latest::certificate))
                .forEach(each -> first.merge(each.user(), each.validUntil(), (a, b) -> a.isBefore(b) ? a : b));
        return first;
    }
}

package dev.sluice.client;

import dev.sluice.common.HostPort;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** What the hedged reads of one table share: the budget for extra requests, and which servers are silent. Thread-safe. */
final class Hedging {
    /** A hedge costs this much, and a read earns its view's percentage. */
    private static final int COST = 100;

    /** The number of hedges that can be saved up. */
    private static final int BURST = 10;

    private static final long NONE = Long.MAX_VALUE;
    private static final long LONG_AGO = Long.MIN_VALUE / 2;

    private final Map<HostPort, Server> servers = new ConcurrentHashMap<>();
    private int credit;

    /** The hedging of one view of the table. */
    record Policy(Hedging shared, int delayMs, int extraPercent) {
        Policy {
            if (delayMs < 1) {
                throw new IllegalArgumentException("hedging delay of " + delayMs + " ms: expected at least 1");
            }
            if (extraPercent < 0 || extraPercent > COST) {
                throw new IllegalArgumentException("extra load of " + extraPercent + "%: expected 0 to 100");
            }
        }
    }

    synchronized void earn(int percent) {
        credit = Math.min(BURST * COST, credit + percent);
    }

    /** Returns false if the budget allows no hedge. */
    synchronized boolean spend() {
        boolean allowed = credit >= COST;
        credit -= allowed ? COST : 0;
        return allowed;
    }

    Server server(HostPort address) {
        return servers.computeIfAbsent(address, key -> new Server());
    }

    /** Since when a server has owed a reply without sending any. */
    static final class Server {
        private long repliedMs = LONG_AGO;
        private long askedMs = LONG_AGO;
        private long silentSinceMs = NONE;

        synchronized void onRequest(long nowMs) {
            askedMs = nowMs;
            silentSinceMs = Math.min(silentSinceMs, nowMs);
        }

        synchronized void onReply(long nowMs) {
            repliedMs = nowMs;
            silentSinceMs = NONE;
        }

        synchronized void onUnreachable() {
            silentSinceMs = LONG_AGO;
        }

        /** Records that a request has been unanswered since {@code sentMs}, although others may have been answered meanwhile. */
        synchronized void onStillWaiting(long sentMs) {
            silentSinceMs = Math.min(silentSinceMs, Math.max(sentMs, repliedMs));
        }

        synchronized long silentForMs(long nowMs) {
            return silentSinceMs == NONE ? 0 : nowMs - silentSinceMs;
        }

        synchronized long unaskedForMs(long nowMs) {
            return nowMs - askedMs;
        }
    }
}

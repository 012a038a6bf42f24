package dev.sluice.redis;

import dev.sluice.redis.command.ClientLibrary;
import java.util.function.Consumer;

/** Warns that clients may give up on increments before the gateway does. Reports disconnects at most once a minute. Thread-safe. */
final class ResendWarning {
    private static final long INTERVAL_MS = 60_000;

    private final Consumer<String> log;
    private long nextMs = Long.MIN_VALUE;
    private long suppressed;

    ResendWarning(Consumer<String> log) {
        this.log = log;
    }

    /** The option applies to all clients, but may have been chosen for one of them. */
    void onStart(int configuredMs) {
        if (configuredMs >= ClientLibrary.RESEND_MS_MAX) {
            log.accept(
                    "write_timeout_ms is " + configuredMs
                            + ". With their default timeouts, go-redis, redis-rb and redis-py 8 resend a slow increment sooner, and it may count twice."
                            + " Remove the option unless every client that resends waits longer. redis-py needs it only for a socket_timeout below 4 s");
        }
    }

    synchronized void onDisconnect(String connection, long waitedMs, int timeoutMs, long nowMs) {
        if (nowMs < nextMs) {
            suppressed++;
            return;
        }
        log.accept("The client closed " + connection + " during an increment or a conditional write, after waiting "
                + waitedMs
                + " ms. If it resends the write, an increment may count twice. Set write_timeout_ms, now "
                + timeoutMs
                + " for this client, at least 300 ms below the client's timeout (700 for redis-rb), or raise the client's timeout"
                + (suppressed == 0 ? "" : "; " + suppressed + " more such disconnects since the last warning"));
        nextMs = nowMs + INTERVAL_MS;
        suppressed = 0;
    }
}

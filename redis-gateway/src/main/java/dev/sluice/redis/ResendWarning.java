package dev.sluice.redis;

import java.util.function.Consumer;

/** Warns, at most once a minute, that clients give up on increments before the gateway does. Thread-safe. */
final class ResendWarning {
    private static final long INTERVAL_MS = 60_000;

    private final Consumer<String> log;
    private long nextMs = Long.MIN_VALUE;
    private long suppressed;

    ResendWarning(Consumer<String> log) {
        this.log = log;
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

package dev.sluice.replica.replication;

/** Measures how long a primary has waited for one peer, without the time in the queue of a working link. */
final class PeerTimeout {
    private static final long SLOW_MS_MIN = 1_000;

    /** Even a slow link has no backlog between two batches. */
    private static final long SLOW_GAP_MS = 500;

    /**
     * A link that stays slow gets full batches, and shows as slow only once the faster links have delivered each. If those need longer
     * than this, the batch alone takes five times as long on the slow link, which expires the timeout.
     */
    private static final long FULL_BATCH_GAP_MS = 1_250;

    private long waitingSinceMs = -1;
    private long excusedUntilMs = Long.MIN_VALUE;
    private long slowAloneSinceMs;
    private long slowAloneUntilMs = Long.MIN_VALUE;
    private long silentMs;
    private boolean hasExpired;

    void onSent(long nowMs) {
        if (waitingSinceMs < 0) {
            waitingSinceMs = nowMs;
        }
    }

    void onProgress(long nowMs) {
        waitingSinceMs = nowMs;
        silentMs = 0;
        hasExpired = false;
    }

    /** The link alone is slow, so all the time in its queue counts. */
    void blameQueue(long sentAtMs, long nowMs) {
        slowAloneSinceMs = nowMs < slowAloneUntilMs ? slowAloneSinceMs : nowMs;
        slowAloneUntilMs = nowMs + (nowMs - slowAloneSinceMs >= SLOW_MS_MIN ? FULL_BATCH_GAP_MS : SLOW_GAP_MS);
        waitingSinceMs = Math.min(waitingSinceMs, sentAtMs);
    }

    void excuseQueue(LinkState link, long sentAtMs, long nowMs) {
        excusedUntilMs =
                Math.max(excusedUntilMs, Math.min(nowMs, link.explainsWaitUntilMs(sentAtMs, waitingSinceMs, nowMs)));
    }

    /** True if its link alone has been slow for a while. Equal links can differ for a moment. */
    boolean staysSlowAlone(long nowMs) {
        return slowAloneMs(nowMs) >= SLOW_MS_MIN;
    }

    private long slowAloneMs(long nowMs) {
        return nowMs < slowAloneUntilMs ? nowMs - slowAloneSinceMs : 0;
    }

    void onTick(boolean isWaiting, Limits limits, long nowMs) {
        if (isWaiting) {
            onSent(nowMs);
            silentMs = nowMs - Math.max(waitingSinceMs, excusedUntilMs);
            // No short outage explains a link that has been slow for that long.
            hasExpired |= silentMs >= limits.prepareTimeoutMs()
                    && Math.max(silentMs, slowAloneMs(nowMs)) >= limits.silenceMsMax();
        } else {
            waitingSinceMs = -1;
            silentMs = 0;
        }
    }

    /** As of the last tick. */
    long silentMs() {
        return silentMs;
    }

    /** Stays true until the peer answers. */
    boolean hasExpired() {
        return hasExpired;
    }
}

package dev.sluice.replica.driver;

import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.WriteStamp;

/**
 * What the header of a write tells about its client.
 *
 * @param timeoutMs how long the client waits for the reply; 0 if it has not said so
 */
public record WriteOrigin(WriteStamp stamp, int timeoutMs) {
    static final WriteOrigin NONE = new WriteOrigin(WriteStamp.NONE, 0);

    public static WriteOrigin of(RequestHeader header) {
        return new WriteOrigin(header.stamp(), header.timeoutMs());
    }

    /** How long the write may wait for a full link. The rest of the timeout is left for its replication. */
    long waitMsMax() {
        return timeoutMs > 0 ? timeoutMs / 3 : Long.MAX_VALUE;
    }
}

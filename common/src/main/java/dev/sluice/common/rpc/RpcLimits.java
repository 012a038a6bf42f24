package dev.sluice.common.rpc;

/**
 * The resource limits of one connection.
 *
 * @param frameBytesMax the maximum frame size in either direction; a connection that announces a larger frame is closed
 * @param writeHighWaterBytes above this many queued bytes, a server stops reading requests and a stream reports that it is not writable
 * @param writeLowWaterBytes below this many queued bytes, the connection is writable again
 * @param callsMax the maximum number of calls awaiting a reply, and separately of calls queued for sending; more fail with {@code ERR_BUSY}
 * @param connectTimeoutMs the timeout for each step of connecting: TCP, TLS and the hello
 */
public record RpcLimits(
        int frameBytesMax, int writeHighWaterBytes, int writeLowWaterBytes, int callsMax, int connectTimeoutMs) {
    public static final RpcLimits DEFAULT = new RpcLimits(64 << 20, 4 << 20, 1 << 20, 1 << 16, 3000);

    public RpcLimits {
        if (frameBytesMax < 1024 || callsMax < 1 || connectTimeoutMs < 1) {
            throw new IllegalArgumentException(
                    "limits too low: frames of at least 1024 bytes, at least 1 call and a connect timeout of"
                            + " at least 1 ms are required, found " + frameBytesMax + ", " + callsMax + ", "
                            + connectTimeoutMs);
        }
        if (writeLowWaterBytes < 0 || writeLowWaterBytes > writeHighWaterBytes) {
            throw new IllegalArgumentException("write buffer watermarks: expected 0 <= low <= high, found "
                    + writeLowWaterBytes + " and " + writeHighWaterBytes);
        }
    }
}

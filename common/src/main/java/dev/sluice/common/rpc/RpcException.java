package dev.sluice.common.rpc;

import dev.sluice.common.ErrorCode;

/**
 * A request failed without a reply body. The error is the one in the reply's header, {@code ERR_TIMEOUT} if no reply came in time, or
 * {@code ERR_NETWORK_FAILURE} if the connection failed. After a timeout or a lost connection, the request may have been executed.
 */
public final class RpcException extends RuntimeException {
    private final ErrorCode error;
    private final boolean unsent;

    public RpcException(ErrorCode error, String message) {
        super(error + ": " + message);
        this.error = error;
        this.unsent = false;
    }

    public RpcException(ErrorCode error, String message, Throwable cause) {
        super(error + ": " + message, cause);
        this.error = error;
        this.unsent = false;
    }

    private RpcException(RpcException cause) {
        super(cause.getMessage(), cause);
        this.error = cause.error;
        this.unsent = true;
    }

    /** Returns the same failure, marked as belonging to a request that was never sent. */
    public RpcException ofUnsent() {
        return new RpcException(this);
    }

    public ErrorCode error() {
        return error;
    }

    /** True if the request was never sent, so it was certainly not executed. */
    public boolean isUnsent() {
        return unsent;
    }
}

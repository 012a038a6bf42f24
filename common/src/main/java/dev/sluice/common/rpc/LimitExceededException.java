package dev.sluice.common.rpc;

import dev.sluice.common.ErrorCode;

/** A request exceeds a limit of the server. The message names the limit and is sent to the client. Internal. */
public final class LimitExceededException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final ErrorCode error;

    private LimitExceededException(ErrorCode error, String message) {
        super(message, null, false, false);
        this.error = error;
    }

    /** The same request will never succeed. */
    public static LimitExceededException permanent(String message) {
        return new LimitExceededException(ErrorCode.ERR_INVALID_DATA, message);
    }

    /** The request had no effect, and may succeed later. Pegasus clients retry it on the same server. */
    public static LimitExceededException temporary(String message) {
        return new LimitExceededException(ErrorCode.ERR_CAPACITY_EXCEEDED, message);
    }

    /** The request was stopped, because its reply would come too late. */
    public static LimitExceededException ofTimeout(String message) {
        return new LimitExceededException(ErrorCode.ERR_TIMEOUT, message);
    }

    /** A retry fails until disk space is freed. */
    public static LimitExceededException ofDisk(String message) {
        return new LimitExceededException(ErrorCode.ERR_DISK_INSUFFICIENT, message);
    }

    public ErrorCode error() {
        return error;
    }
}

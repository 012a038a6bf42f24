package dev.sluice.common.rpc;

import dev.sluice.common.ErrorCode;

/**
 * Answers one request, once, from any thread. A second answer is ignored.
 *
 * <p>The request counts against the server's request memory until it is answered or dropped. The default methods suit in-process callers,
 * which have no memory limits.
 */
public interface Responder<R> {
    void reply(R reply);

    /** Answers with a header error and no body. */
    void fail(ErrorCode error);

    /** Answers with the header error of the limit, followed by its message. */
    default void fail(LimitExceededException limit) {
        fail(limit.error());
    }

    /** Whether the caller's connection has closed, so that no answer can reach it. */
    default boolean isDisconnected() {
        return false;
    }

    /** Ends the request without an answer. */
    default void drop() {}

    /**
     * Counts memory that the request takes beyond its decoded size. Call it in the handler, before allocating: the server decodes
     * no further request while it is above its limit.
     */
    default void chargeRequestBytes(long bytes) {}

    /**
     * Reserves memory for one more part of the reply, while the reply is built. One thread at a time may call it.
     *
     * @throws LimitExceededException if this reply, or all replies together, would be too large; earlier parts stay reserved
     */
    default void reserveReplyBytes(long bytes) {}
}

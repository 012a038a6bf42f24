package dev.sluice.redis.resp;

/** A client sent bytes that are no request, or too many. The connection cannot continue. */
public final class ProtocolException extends Exception {
    ProtocolException(String message) {
        super(message, null, false, false);
    }
}

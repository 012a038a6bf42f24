package dev.sluice.meta.leader;

/**
 * Thrown if this server is not the leader, or lost leadership while the command was in flight. In the second case the command may still
 * have been committed.
 */
public final class NotLeaderException extends RuntimeException {
    NotLeaderException(String message) {
        super(message);
    }
}

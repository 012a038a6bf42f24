package dev.sluice.bulkload.load;

import dev.sluice.common.ErrorCode;

/**
 * The reason a load failed.
 *
 * @param code error code returned to clients
 * @param message names the file, the replica and the cause
 */
public record LoadError(ErrorCode code, String message) {
    /** Returns this error prefixed with the replica that detected it. */
    public LoadError at(String replica) {
        return new LoadError(code, replica + ": " + message);
    }

    @Override
    public String toString() {
        return code + ": " + message;
    }
}

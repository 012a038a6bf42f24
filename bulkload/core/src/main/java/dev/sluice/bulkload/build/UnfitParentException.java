package dev.sluice.bulkload.build;

import java.io.IOException;

/** What has changed since a checkpoint cannot be told, or is too much to be worth it. All rows can be written. */
public final class UnfitParentException extends IOException {
    private static final long serialVersionUID = 1L;

    /** @param message why, behind a name of the older checkpoint */
    public UnfitParentException(String message) {
        super(message);
    }

    public UnfitParentException(String message, Exception cause) {
        super(message, cause);
    }
}

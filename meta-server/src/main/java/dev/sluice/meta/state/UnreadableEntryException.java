package dev.sluice.meta.state;

import org.jspecify.annotations.Nullable;

/** Thrown for a journal entry that this server cannot parse. The server must stop rather than skip the entry. */
public final class UnreadableEntryException extends RuntimeException {
    UnreadableEntryException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}

package dev.sluice.bulkload.store;

import dev.sluice.common.Internal;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** An input lacks its end or one of its parts. Only a known number of records tells whether more is still to come. */
@Internal
public final class IncompleteInputException extends IOException {
    private static final long serialVersionUID = 1L;

    public IncompleteInputException(String message) {
        super(message);
    }

    public IncompleteInputException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Whether the failure is one of these, or was caused by one. */
    public static boolean explains(@Nullable Throwable failure) {
        return failure != null && (failure instanceof IncompleteInputException || explains(failure.getCause()));
    }
}

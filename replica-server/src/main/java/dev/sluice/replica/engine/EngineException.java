package dev.sluice.replica.engine;

import org.jspecify.annotations.Nullable;

/** An engine operation failed, for example because of corruption, a full or failing disk, or files that cannot be ingested. */
public final class EngineException extends RuntimeException {
    private final Kind kind;

    /** The class of failure, which determines how the caller reacts. */
    public enum Kind {
        /** The stored data is corrupt, so the replica must be replaced. */
        DAMAGE,
        /** The disk cannot be read or written, or is full. */
        DISK,
        /** A write stall: the operation would have to wait for a flush or compaction. Nothing was changed. */
        BUSY,
        /** Any other failure, including use after close. */
        OTHER
    }

    public EngineException(String message) {
        this(Kind.OTHER, message, null);
    }

    public EngineException(String message, Throwable cause) {
        this(Kind.OTHER, message, cause);
    }

    public EngineException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}

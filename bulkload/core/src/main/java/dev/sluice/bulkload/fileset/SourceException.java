package dev.sluice.bulkload.fileset;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.text.Secrets;
import org.jspecify.annotations.Nullable;

/**
 * A file set or one of its files is unusable. The message names the file and the reason, the code is returned to clients, and the remedy
 * says how the error can be fixed.
 */
public final class SourceException extends Exception {
    private final String file;
    private final String reason;
    private final ErrorCode code;
    private final Remedy remedy;

    public SourceException(String file, String reason, ErrorCode code, Remedy remedy) {
        this(file, reason, code, remedy, null);
    }

    public SourceException(String file, String reason, ErrorCode code, Remedy remedy, @Nullable Throwable cause) {
        super(Secrets.redact(file + ": " + reason), cause);
        this.file = file;
        this.reason = reason;
        this.code = code;
        this.remedy = remedy;
    }

    /** Returns an exception for corrupt content, which fails on every node. */
    public static SourceException damaged(String file, String reason) {
        return new SourceException(file, reason, ErrorCode.ERR_CORRUPTION, Remedy.FIX_THE_SOURCE);
    }

    /** Returns an exception for a failure of this node's own disk. */
    public static SourceException ofNode(String file, Throwable cause) {
        String reason = cause.getMessage() == null ? cause.toString() : cause.getMessage();
        return new SourceException(file, reason, ErrorCode.ERR_FILE_OPERATION_FAILED, Remedy.NODE, cause);
    }

    /** The store path or name of the affected file. */
    public String file() {
        return file;
    }

    /** The message without the file name. */
    public String reason() {
        return reason;
    }

    public ErrorCode code() {
        return code;
    }

    public Remedy remedy() {
        return remedy;
    }
}

package dev.sluice.replica.log;

/** The log cannot be read or written: the disk is failing or full, or the log is corrupt before its tail. */
public final class LogException extends RuntimeException {
    public LogException(String message) {
        super(message);
    }

    public LogException(String message, Throwable cause) {
        super(message, cause);
    }
}

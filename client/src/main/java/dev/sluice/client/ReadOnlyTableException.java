package dev.sluice.client;

/** A write was asked of a table that is read at an epoch. Nothing was sent. */
public final class ReadOnlyTableException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    ReadOnlyTableException(String what, long epoch) {
        super(what + ": this table is read at epoch " + epoch
                + ", and cannot be written there: use it without an epoch");
    }
}

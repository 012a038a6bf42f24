package dev.sluice.client;

/** How an increment changes the TTL of its row. */
public sealed interface TtlChange {
    /** Keeps the row's TTL. A new row gets the table's default TTL, if there is one. */
    TtlChange KEEP = new Keep();

    /** Clears the row's TTL. The table's default TTL applies, if there is one. */
    TtlChange FOREVER = new Forever();

    /** Sets the row's TTL, counted from now. Throws {@link IllegalArgumentException} if it is less than 1. */
    static TtlChange toSeconds(int seconds) {
        if (seconds < 1) {
            throw new IllegalArgumentException("ttl of " + seconds + " s: expected at least 1");
        }
        return new Seconds(seconds);
    }

    /** See {@link #KEEP}. */
    record Keep() implements TtlChange {}

    /** See {@link #FOREVER}. */
    record Forever() implements TtlChange {}

    /** See {@link #toSeconds}. */
    record Seconds(int seconds) implements TtlChange {}
}

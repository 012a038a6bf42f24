package dev.sluice.client;

/**
 * The remaining time to live of an existing row.
 *
 * @param seconds the time until the row expires; {@link #FOREVER_SECONDS} if it never expires
 */
public record Ttl(int seconds) {
    public static final int FOREVER_SECONDS = -1;

    public boolean isForever() {
        return seconds == FOREVER_SECONDS;
    }
}

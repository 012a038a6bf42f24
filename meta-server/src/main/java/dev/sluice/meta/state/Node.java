package dev.sluice.meta.state;

import dev.sluice.common.HostPort;

/**
 * A registered replica server.
 *
 * @param incarnation the accepted incarnation, for which possible data loss by earlier ones has been handled; {@link #NO_RUN} once the node
 *     is forgotten
 * @param registeredMs Unix time
 */
public record Node(HostPort address, long incarnation, long registeredMs) {
    /** Matches no real incarnation, so a returning server has to register again. */
    public static final long NO_RUN = 0;

    /** True if an operator has removed the node permanently and it has not registered since. */
    public boolean isForgotten() {
        return incarnation == NO_RUN;
    }
}

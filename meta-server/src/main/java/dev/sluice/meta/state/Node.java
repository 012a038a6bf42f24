package dev.sluice.meta.state;

import dev.sluice.common.HostPort;

/**
 * A replica server that has registered.
 *
 * @param incarnation of the run that is taken into account: what earlier runs may have lost has been dealt with; {@link #NO_RUN}
 *     once it is forgotten
 * @param registeredMs since 1970
 */
public record Node(HostPort address, long incarnation, long registeredMs) {
    /** No run has this incarnation, so any that comes has to register. */
    public static final long NO_RUN = 0;

    /** True if an operator has said that it is gone for good, and it has not come back. */
    public boolean isForgotten() {
        return incarnation == NO_RUN;
    }
}

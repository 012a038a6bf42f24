package dev.sluice.meta.guardian;

import dev.sluice.common.HostPort;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * The other ends of one server's bad links.
 *
 * @param cut the servers to which it has passed no data for seconds, whichever end is at fault
 * @param blamed the other ends of the links for which it is barred
 */
public record BadLinks(Set<HostPort> cut, Set<HostPort> blamed) {
    static final BadLinks NONE = new BadLinks(Set.of(), Set.of());

    public BadLinks {
        cut = Set.copyOf(cut);
        blamed = Set.copyOf(blamed);
    }

    /** True if the server is blamed for a single link, which leads to none of these members. Several links suggest its network card. */
    boolean spares(List<HostPort> members) {
        return blamed.size() == 1 && Collections.disjoint(blamed, members);
    }
}

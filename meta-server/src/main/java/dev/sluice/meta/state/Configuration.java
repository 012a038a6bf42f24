package dev.sluice.meta.state;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The primary and the secondaries of a partition at one ballot.
 *
 * @param primary null if the partition has never been configured
 * @param secondaries sorted by address; excludes the primary
 */
public record Configuration(
        Gpid gpid, Ballot ballot, @Nullable HostPort primary, List<HostPort> secondaries) {
    public Configuration {
        if (primary == null && !secondaries.isEmpty()) {
            throw new IllegalArgumentException(gpid + ": a configuration with secondaries needs a primary");
        }
        if ((primary != null && secondaries.contains(primary))
                || secondaries.stream().distinct().count() != secondaries.size()) {
            throw new IllegalArgumentException(
                    gpid + ": a node appears twice in primary " + primary + ", secondaries " + secondaries);
        }
        secondaries = secondaries.stream().sorted().toList();
    }

    /** All members, primary first; empty if the partition has never been configured. */
    public List<HostPort> members() {
        if (primary == null) {
            return List.of();
        }
        List<HostPort> members = new ArrayList<>(secondaries.size() + 1);
        members.add(primary);
        members.addAll(secondaries);
        return List.copyOf(members);
    }

    public boolean hasMember(HostPort node) {
        return node.equals(primary) || secondaries.contains(node);
    }

    public boolean isPrimary(HostPort node) {
        return node.equals(primary);
    }

    /** The next configuration, with these members. */
    public Configuration next(HostPort newPrimary, List<HostPort> newSecondaries) {
        return new Configuration(gpid, ballot.next(), newPrimary, newSecondaries);
    }

    /** The next configuration, in which the old primary is a secondary of this one. */
    public Configuration ledBy(HostPort successor) {
        return next(
                successor,
                members().stream().filter(node -> !node.equals(successor)).toList());
    }

    /** The next configuration, with an additional secondary. */
    public Configuration adding(HostPort secondary) {
        List<HostPort> more = new ArrayList<>(secondaries);
        more.add(secondary);
        return next(Objects.requireNonNull(primary), more);
    }

    /** The next configuration, without these secondaries. */
    public Configuration without(List<HostPort> gone) {
        return next(
                Objects.requireNonNull(primary),
                secondaries.stream().filter(node -> !gone.contains(node)).toList());
    }
}

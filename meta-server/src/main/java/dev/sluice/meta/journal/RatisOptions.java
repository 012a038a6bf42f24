package dev.sluice.meta.journal;

import dev.sluice.common.HostPort;
import dev.sluice.common.security.AccessRules;
import dev.sluice.common.security.ServerTlsMode;
import java.nio.file.Path;
import java.util.List;

/**
 * The journal settings of one member of the meta group.
 *
 * @param directory the log directory
 * @param self this member's zero-based position in the list
 * @param members the founding members, identical on all of them at that time; later the Raft configuration defines the group, and the list
 *     only has to contain this member
 * @param bindHost the address on which this member listens for the others
 * @param firstElectionTimeoutMs the election timeout at startup
 * @param electionTimeoutMs the minimum silence after which a leader is replaced
 * @param tls the TLS settings for connections between members
 * @param access decides which peers may connect as members
 */
public record RatisOptions(
        Path directory,
        int self,
        List<Member> members,
        String bindHost,
        long firstElectionTimeoutMs,
        long electionTimeoutMs,
        ServerTlsMode tls,
        AccessRules access) {
    /**
     * The addresses of a member.
     *
     * @param clients its client address
     * @param raftPort its Raft port; 0 picks a free port, which is allowed only in a group of one
     */
    public record Member(HostPort clients, int raftPort) {}

    public RatisOptions {
        members = List.copyOf(members);
        if (self < 0 || self >= members.size()) {
            throw new IllegalArgumentException(
                    "invalid member index " + self + " in the meta group: expected 0 to " + (members.size() - 1));
        }
        if (members.size() > 1 && members.stream().anyMatch(member -> member.raftPort() == 0)) {
            throw new IllegalArgumentException("raft port 0: a group of " + members.size() + " needs fixed ports");
        }
    }

    /** How long a joining member may be silent before it counts as dead. Ratis' own limit is six election timeouts. */
    long joinSilentMsMax() {
        return 10 * electionTimeoutMs;
    }

    /** See {@link #leaseMs(long)}. */
    long leaseMs() {
        return leaseMs(electionTimeoutMs);
    }

    /**
     * The duration of the leader lease, counted from sending a heartbeat that a quorum acknowledges. Followers start no election until the
     * timeout has elapsed on their own clocks; a quarter of it is reserved for clock drift.
     */
    public static long leaseMs(long electionTimeoutMs) {
        return electionTimeoutMs * 3 / 4;
    }
}

package dev.sluice.replica.replication;

import dev.sluice.common.Ballot;
import dev.sluice.common.HostPort;
import dev.sluice.replica.mutation.Mutation;
import java.util.List;

/**
 * A replication message from a primary to a secondary or learner.
 *
 * @param messageId used only to match the reply
 * @param ballot the ballot of the primary's configuration
 * @param mutations in decree order without gaps; empty if only the commit point is sent
 * @param lastCommitted the commit point
 * @param toLearner the receiver is not a member
 * @param learnId with {@code toLearner}: the learn request that this prepare continues
 * @param firstOfBallot first decree that this primary proposed; other primaries' mutations from there on are obsolete
 */
public record Prepare(
        long messageId,
        Ballot ballot,
        HostPort primary,
        List<Mutation> mutations,
        long lastCommitted,
        boolean toLearner,
        long learnId,
        long firstOfBallot) {
    public Prepare {
        mutations = List.copyOf(mutations);
    }

    /** The estimated size of the mutations. */
    public long bytes() {
        long bytes = 0;
        for (Mutation mutation : mutations) {
            bytes += RecentMutations.bytesOf(mutation);
        }
        return bytes;
    }
}

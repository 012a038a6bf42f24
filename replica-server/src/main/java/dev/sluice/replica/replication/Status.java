package dev.sluice.replica.replication;

import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.LogPosition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The role's part of a report to the meta leader.
 *
 * @param serving true for a primary that has committed its inherited mutations and is not handing over
 * @param learners the primary's learners
 * @param unreachable members that do not reply to prepares
 * @param message the cause for {@link RoleName#ERROR}, or a learner's current activity
 * @param handedOver the sequence of the handover directive, once the primary has stopped serving and committed all its proposals; 0
 *     otherwise
 * @param wantedCommitLimit the end of the mutations that a primary has committed or inherited, while its commit limit is before them
 */
public record Status(
        RoleName role,
        boolean serving,
        List<LearnerStatus> learners,
        List<HostPort> unreachable,
        String message,
        long handedOver,
        @Nullable LogPosition wantedCommitLimit) {
    public Status {
        learners = List.copyOf(learners);
        unreachable = List.copyOf(unreachable);
    }

    static Status plain(RoleName role, String message) {
        return new Status(role, false, List.of(), List.of(), message, 0, null);
    }

    /**
     * The primary's view of a learner.
     *
     * @param signature the signature in its learn request; 0 if it has not sent one
     * @param caughtUp it has all committed mutations, and further commits need its acknowledgement
     */
    public record LearnerStatus(HostPort node, long signature, boolean caughtUp, long lastPrepared, String message) {}
}

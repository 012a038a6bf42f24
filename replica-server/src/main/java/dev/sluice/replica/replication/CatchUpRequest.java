package dev.sluice.replica.replication;

import dev.sluice.common.Ballot;
import dev.sluice.common.HostPort;

/**
 * A learner's request to its primary for missing data.
 *
 * @param signature issued by the leader when it made the node a learner
 * @param learnId increasing request id, chosen by the learner
 * @param lastCommitted the learner's last committed decree
 * @param needsCheckpoint the learner's data is unusable
 * @param stagedLoadId the load whose files the learner has staged, 0 for none
 */
public record CatchUpRequest(
        HostPort learner,
        Ballot ballot,
        long signature,
        long learnId,
        long lastCommitted,
        boolean needsCheckpoint,
        long stagedLoadId) {}

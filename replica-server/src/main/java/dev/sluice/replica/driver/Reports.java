package dev.sluice.replica.driver;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.replica.replication.Status;
import dev.sluice.wire.internal.LearnerState;
import dev.sluice.wire.internal.ReplicaReport;
import dev.sluice.wire.internal.ReplicaRole;
import java.util.List;

/** Factory methods for replica reports. */
public final class Reports {
    private Reports() {}

    /** Builds the part of a report that comes from the role. */
    static ReplicaReport of(Status status) {
        ReplicaReport report = new ReplicaReport()
                .setRole(ReplicaRole.valueOf(status.role().name()))
                .setLearners(status.learners().stream()
                        .map(learner -> new LearnerState(
                                        Wire.address(learner.node()),
                                        learner.caughtUp(),
                                        learner.lastPrepared(),
                                        learner.signature())
                                .setMessage(learner.message()))
                        .toList())
                .setUnreachable(Wire.addresses(status.unreachable()));
        if (status.role() == RoleName.PRIMARY) {
            report.setServing(status.serving()).setWantedCommitLimit(status.wantedCommitLimit());
        }
        if (status.handedOver() != 0) {
            report.setHandedOver(status.handedOver());
        }
        if (status.role() == RoleName.ERROR) {
            report.setError(Wire.error(ErrorCode.ERR_LOCAL_APP_FAILURE));
        }
        if (!status.message().isEmpty()) {
            report.setMessage(status.message());
        }
        return report;
    }

    /** Builds the report of a primary that has stopped serving for the handover with that sequence number. */
    public static ReplicaReport handedOver(Gpid gpid, long ballot, long sequence) {
        return of(new Status(RoleName.PRIMARY, false, List.of(), List.of(), "", sequence, null))
                .setGpid(Wire.gpid(gpid))
                .setBallot(ballot);
    }

    /** Builds the report of a replica that was fenced for a suspension. It keeps its old ballot, because it says nothing about the log. */
    public static ReplicaReport fenced(Gpid gpid, long ballot, long suspensionBallot) {
        return handedOver(gpid, ballot, 0).setRole(ReplicaRole.INACTIVE).setFencedBallot(suspensionBallot);
    }

    /** Builds the report of a replica that cannot be opened or created. */
    public static ReplicaReport damaged(Gpid gpid, long ballot, String message) {
        return new ReplicaReport()
                .setGpid(Wire.gpid(gpid))
                .setBallot(ballot)
                .setRole(ReplicaRole.ERROR)
                .setLearners(List.of())
                .setUnreachable(List.of())
                .setError(Wire.error(ErrorCode.ERR_LOCAL_APP_FAILURE))
                .setMessage(message);
    }
}

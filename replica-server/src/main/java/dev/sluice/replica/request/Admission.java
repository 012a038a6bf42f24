package dev.sluice.replica.request;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Responder;
import dev.sluice.replica.driver.ReplicaView;
import dev.sluice.replica.node.Lease;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.wire.internal.AppDescription;

/** Checks whether a replica may serve a request, in the order that the protocol requires. Reads are throttled between two checks. */
final class Admission {
    private final Lease lease;
    private final long writeBytesMax;

    /** Creates the checker; {@code writeBytesMax} is the maximum size of a write request. */
    Admission(Lease lease, long writeBytesMax) {
        this.lease = lease;
        this.writeBytesMax = writeBytesMax;
    }

    /** The result of an admission check. */
    enum Verdict {
        SERVE(ErrorCode.ERR_OK),
        /** No reply, because the operator wants clients to time out. */
        SILENCE(ErrorCode.ERR_OK),
        REFUSE_STATE(ErrorCode.ERR_INVALID_STATE),
        REFUSE_SIZE(ErrorCode.ERR_INVALID_DATA),
        REFUSE_PARTITION(ErrorCode.ERR_PARENT_PARTITION_MISUSED),
        REFUSE_MEMBERS(ErrorCode.ERR_NOT_ENOUGH_MEMBER);

        private final ErrorCode error;

        Verdict(ErrorCode error) {
            this.error = error;
        }

        ErrorCode error() {
            return error;
        }
    }

    /** Checks a write of a key with the given hash. */
    Verdict ofWrite(ReplicaView view, AppRules rules, RequestHeader header, long keyHash) {
        AppRules.Denial denial = rules.denial();
        if (denial.ofWrites()) {
            return denied(denial);
        }
        if (header.bodyBytes() > writeBytesMax) {
            return Verdict.REFUSE_SIZE;
        }
        if (!rules.isOf(header.gpid().partitionIndex(), keyHash)) {
            return Verdict.REFUSE_PARTITION;
        }
        if (!servesAsPrimary(view)) {
            return Verdict.REFUSE_STATE;
        }
        return view.configuration().lacksMembers() ? Verdict.REFUSE_MEMBERS : Verdict.SERVE;
    }

    /** Rejects or drops a request, according to the verdict. */
    void refuse(Verdict verdict, Responder<?> responder) {
        refuse(verdict, responder, responder::drop);
    }

    void refuse(Verdict verdict, Responder<?> responder, Runnable silence) {
        if (verdict == Verdict.SILENCE) {
            silence.run();
        } else {
            responder.fail(verdict.error());
        }
    }

    /** The checks of a read before throttling; {@code isRouted} is the result of its {@link ReadRouting}. */
    Verdict ofRead(ReplicaView view, AppRules rules, RequestHeader header, boolean isRouted) {
        AppRules.Denial denial = rules.denial();
        if (denial.ofReads()) {
            return denied(denial);
        }
        if (!isRouted) {
            return Verdict.REFUSE_PARTITION;
        }
        // Full table scans send the partition index instead of a hash.
        if (rules.validatesHash() && !rules.isOf(header.gpid().partitionIndex(), header.partitionHash())) {
            return Verdict.REFUSE_PARTITION;
        }
        return isMember(view) ? Verdict.SERVE : Verdict.REFUSE_STATE;
    }

    /** The check of a read after throttling. It is repeated after the value is read, in case the lease expired during a pause. */
    boolean serves(ReplicaView view, boolean backup) {
        return view.isPrimary()
                ? servesAsPrimary(view)
                : backup && view.role() == RoleName.SECONDARY && lease.isValid();
    }

    /** Like {@link #serves}, for a stale read of the app with this name. */
    boolean servesStale(ReplicaView view, AppRules rules, String name) {
        AppDescription app = view.app();
        return isMember(view)
                && app != null
                && name.equals(app.getAppName())
                && lease.wasValidWithin(rules.staleReadMs());
    }

    private static boolean isMember(ReplicaView view) {
        return view.role() == RoleName.PRIMARY || view.role() == RoleName.SECONDARY;
    }

    private boolean servesAsPrimary(ReplicaView view) {
        return view.isPrimary() && view.serving() && lease.isValid();
    }

    private static Verdict denied(AppRules.Denial denial) {
        return denial.isSilent() ? Verdict.SILENCE : Verdict.REFUSE_STATE;
    }
}

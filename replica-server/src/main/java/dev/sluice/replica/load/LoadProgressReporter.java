package dev.sluice.replica.load;

import dev.sluice.bulkload.load.member.MemberLoad;
import dev.sluice.bulkload.load.member.MemberReport;
import dev.sluice.bulkload.load.member.SlotObstacle;
import dev.sluice.bulkload.load.wire.LoadWire;
import dev.sluice.bulkload.transfer.DownloadProgress;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.driver.LoadTarget;
import dev.sluice.wire.bulkload.LoadReason;
import dev.sluice.wire.internal.LoadProgressRequest;
import dev.sluice.wire.internal.PartitionLoadReport;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reports a replica's load progress to its primary, or to the meta leader while the replica is not in a group. Confined to the replica's
 * event loop.
 */
final class LoadProgressReporter {
    /** Minimum interval between reports of download progress. Phase changes are reported immediately. */
    private static final long PROGRESS_INTERVAL_MS = 50;
    /** Delay before resending a report that was not acknowledged. */
    private static final long RETRY_MS = 300;

    private static final long CPU_REVIEW_MS = 1_000;

    private final LoadTarget target;
    private final NodeLoads node;
    private final GroupDriver group;
    private final SwitchPriority priority;
    private final Supplier<MemberLoad> load;
    private final UnaryOperator<MemberReport> amend;
    private final IntSupplier queuePosition;
    private final Runnable onDispensable;
    private @Nullable DownloadProgress progress;
    private MemberReport report;
    private long sequence;
    private SlotObstacle obstacle = SlotObstacle.NONE;
    private @Nullable LoadReason stallReason;
    private boolean lacksCpu;
    /** The load in the leader's directive to this replica while it is not in a group; 0 for none. */
    private long outsideGroupLoadId;

    private boolean isScheduled;
    private boolean isPostponed;
    private boolean closed;

    /**
     * Creates the reporter.
     *
     * @param amend adds what the state machine does not know
     * @param queuePosition the number of replicas ahead of this one in the queue for a download slot
     * @param onDispensable called when this replica's node blocks the load and the group can do without it
     */
    LoadProgressReporter(
            LoadTarget target,
            NodeLoads node,
            GroupDriver group,
            SwitchPriority priority,
            Supplier<MemberLoad> load,
            UnaryOperator<MemberReport> amend,
            IntSupplier queuePosition,
            Runnable onDispensable) {
        this.target = target;
        this.node = node;
        this.group = group;
        this.priority = priority;
        this.load = load;
        this.amend = amend;
        this.queuePosition = queuePosition;
        this.onDispensable = onDispensable;
        this.sequence = node.nextReportSequence();
        this.report = current();
    }

    /** The most recent report. */
    MemberReport report() {
        return report;
    }

    /** The report for the meta leader, if it has sent a load directive to this replica outside a group; otherwise null. */
    @Nullable
    PartitionLoadReport reportOutsideGroup() {
        if (target.isInGroup() || outsideGroupLoadId == 0) {
            return null;
        }
        return LoadWire.report(outsideGroupLoadId, Map.of(target.self(), report));
    }

    /** Called when the leader sends a load directive to this replica outside a group. */
    void onDirectiveOutsideGroup(long loadId) {
        outsideGroupLoadId = loadId;
    }

    /** Called when the replica is in a group. */
    void onGroup() {
        outsideGroupLoadId = 0;
    }

    /** Records the download progress; null if there is no download any more. */
    void onProgress(@Nullable DownloadProgress now) {
        progress = now;
        if (now != null) {
            scheduleReport(PROGRESS_INTERVAL_MS);
        }
    }

    void close() {
        closed = true;
    }

    /** Called periodically while the replica waits for a slot. */
    void reportIfObstacleChanged() {
        if (!obstacle.equals(node.obstacle(target.gpid().appId()))) {
            reportNow();
        }
    }

    /** Records why the download moves no bytes; null if it does. */
    void onStallReason(@Nullable LoadReason reason) {
        if (!Objects.equals(stallReason, reason)) {
            stallReason = reason;
            scheduleReport(0);
        }
    }

    /** Reports when the CPU budget starts or ceases to slow the attempt, until the attempt ends. */
    void watchCpuBudget(StagingAttempt attempt) {
        lacksCpu = attempt.lacksCpu();
        target.loop().schedule(CPU_REVIEW_MS, () -> {
            if (!closed && !attempt.ended().isDone()) {
                if (lacksCpu != attempt.lacksCpu()) {
                    scheduleReport(0);
                }
                watchCpuBudget(attempt);
            }
        });
    }

    /** Sends a report immediately. */
    void reportNow() {
        sequence = node.nextReportSequence();
        report = current();
        if (target.view().isPrimary()) {
            group.onReport(target.self(), report);
            if (group.canDropMember(target.self())) {
                onDispensable.run();
            }
        } else if (outsideGroupLoadId != 0) {
            target.reportChanged();
        } else if (!isPostponed) {
            isPostponed = priority.postpone(() -> {
                isPostponed = false;
                reportToPrimary();
            });
            if (!isPostponed) {
                reportToPrimary();
            }
        }
    }

    private void reportToPrimary() {
        HostPort primary = target.view().primary();
        if (primary == null || report.hasNoLoad() || primary.equals(target.self())) {
            return;
        }
        LoadProgressRequest request = new LoadProgressRequest();
        request.setGpid(Wire.gpid(target.gpid()));
        request.setBallot(target.view().ballot().number());
        request.setMember(Wire.address(target.self()));
        request.setState(LoadWire.wire(report));
        long sentSequence = sequence;
        target.sendProgress(request, (reply, error) -> {
            ErrorCode answer = error != null || reply == null ? ErrorCode.ERR_TIMEOUT : Wire.error(reply.getErr());
            if (closed || sentSequence != sequence) {
                return;
            }
            if (answer == LoadTarget.DISPENSABLE) {
                onDispensable.run();
            } else if (!answer.isOk()) {
                scheduleReport(RETRY_MS);
            }
        });
    }

    private void scheduleReport(long delayMs) {
        if (!isScheduled) {
            isScheduled = true;
            target.loop().schedule(delayMs, () -> {
                isScheduled = false;
                if (!closed) {
                    reportNow();
                }
            });
        }
    }

    private MemberReport current() {
        obstacle = node.obstacle(target.gpid().appId());
        return amend.apply(MemberReport.of(
                load.get(),
                progress,
                node.delayReasons(queuePosition.getAsInt(), obstacle, stallReason, lacksCpu),
                sequence,
                target.incarnation()));
    }
}

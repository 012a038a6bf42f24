package dev.sluice.replica.load;

import dev.sluice.bulkload.load.member.MemberLoad;
import dev.sluice.bulkload.load.member.MemberReport;
import dev.sluice.bulkload.load.wire.LoadWire;
import dev.sluice.bulkload.transfer.DownloadProgress;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.driver.LoadHost;
import dev.sluice.wire.internal.LoadProgressRequest;
import dev.sluice.wire.internal.PartitionLoadReport;
import java.util.Map;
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

    private final LoadHost host;
    private final NodeLoads node;
    private final GroupDriver group;
    private final SwitchPriority priority;
    private final Supplier<MemberLoad> load;
    private final UnaryOperator<MemberReport> amend;
    private final IntSupplier waitBefore;
    private final Runnable giveWay;
    private @Nullable DownloadProgress progress;
    private MemberReport report;
    private long sequence;
    /** The load in the leader's directive to this replica while it is not in a group; 0 for none. */
    private long aloneLoadId;

    private boolean planned;
    private boolean isPostponed;
    private boolean closed;

    /**
     * Creates the reporter.
     *
     * @param amend adds what the state machine does not know
     * @param waitBefore the number of replicas ahead of this one in the queue for a download slot
     * @param giveWay called when this replica's node blocks the load and the group can do without it
     */
    LoadProgressReporter(
            LoadHost host,
            NodeLoads node,
            GroupDriver group,
            SwitchPriority priority,
            Supplier<MemberLoad> load,
            UnaryOperator<MemberReport> amend,
            IntSupplier waitBefore,
            Runnable giveWay) {
        this.host = host;
        this.node = node;
        this.group = group;
        this.priority = priority;
        this.load = load;
        this.amend = amend;
        this.waitBefore = waitBefore;
        this.giveWay = giveWay;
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
        if (host.isInGroup() || aloneLoadId == 0) {
            return null;
        }
        return LoadWire.report(aloneLoadId, Map.of(host.self(), report));
    }

    /** Called when the leader sends a load directive to this replica outside a group. */
    void onDirectiveOutsideGroup(long loadId) {
        aloneLoadId = loadId;
    }

    /** Called when the replica is in a group. */
    void onGroup() {
        aloneLoadId = 0;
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

    /** Sends a report immediately. */
    void reportNow() {
        sequence = node.nextReportSequence();
        report = current();
        if (host.view().isPrimary()) {
            group.onReport(host.self(), report);
            if (group.canDropMember(host.self())) {
                giveWay.run();
            }
        } else if (aloneLoadId != 0) {
            host.reportChanged();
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
        HostPort primary = host.view().primary();
        if (primary == null || report.hasNoLoad() || primary.equals(host.self())) {
            return;
        }
        LoadProgressRequest request = new LoadProgressRequest();
        request.setGpid(Wire.gpid(host.gpid()));
        request.setBallot(host.view().ballot().number());
        request.setMember(Wire.address(host.self()));
        request.setState(LoadWire.wire(report));
        long told = sequence;
        host.sendProgress(request, (reply, error) -> {
            ErrorCode answer = error != null || reply == null ? ErrorCode.ERR_TIMEOUT : Wire.error(reply.getErr());
            if (closed || told != sequence) {
                return;
            }
            if (answer == LoadHost.DISPENSABLE) {
                giveWay.run();
            } else if (!answer.isOk()) {
                scheduleReport(RETRY_MS);
            }
        });
    }

    private void scheduleReport(long delayMs) {
        if (!planned) {
            planned = true;
            host.loop().schedule(delayMs, () -> {
                planned = false;
                if (!closed) {
                    reportNow();
                }
            });
        }
    }

    private MemberReport current() {
        return amend.apply(MemberReport.of(
                load.get(), progress, node.delayReasons(waitBefore.getAsInt()), sequence, host.incarnation()));
    }
}

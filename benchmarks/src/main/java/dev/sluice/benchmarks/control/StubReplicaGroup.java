package dev.sluice.benchmarks.control;

import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.Wire;
import dev.sluice.wire.internal.LoadDirective;
import dev.sluice.wire.internal.LoadGoal;
import dev.sluice.wire.internal.MemberLoadState;
import dev.sluice.wire.internal.MemberPhase;
import dev.sluice.wire.internal.PartitionDirective;
import dev.sluice.wire.internal.PartitionLoadReport;
import dev.sluice.wire.internal.ReplicaReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Simulates the replicas of one partition. They follow directives after fixed delays and report through their primary. */
final class StubReplicaGroup {
    /** The number of progress reports per download. */
    private static final int PROGRESS_REPORTS = 4;

    private static final long PROGRESS_MS = 500;
    private static final long PUBLISH_MS = 20;
    private static final long CLEAN_UP_MS = 10;
    private static final long BYTES = 64 << 20;

    private final StubbedCluster cluster;
    private final Map<HostPort, MemberLoadState> members = new LinkedHashMap<>();
    private PartitionDirective lastDirective = new PartitionDirective();
    private @Nullable LoadDirective load;
    private long downloading;
    private long publishing;
    private long cleaning;
    private long published;
    private long changes;

    StubReplicaGroup(StubbedCluster cluster) {
        this.cluster = cluster;
    }

    /** Handles a directive delivered to the primary. */
    void onDirective(PartitionDirective directive) {
        lastDirective = directive;
        load = directive.isSetLoad() ? directive.getLoad() : null;
        LoadDirective wanted = load;
        if (wanted == null) {
            return;
        }
        long id = wanted.getLoadId();
        if (wanted.getGoal() == LoadGoal.DOWNLOAD && downloading != id) {
            downloading = id;
            members().forEach(member -> {
                reportPhase(member, MemberPhase.WAITING, 0);
                cluster.node(member).awaitSlot(() -> download(member, 1));
            });
        } else if (wanted.getGoal() == LoadGoal.PUBLISH && !wanted.isAwaitsTurn() && publishing != id) {
            publishing = id;
            later(PUBLISH_MS, () -> {
                published = id;
                members().forEach(member -> reportPhase(member, MemberPhase.PUBLISHED, BYTES));
            });
        } else if (wanted.getGoal() == LoadGoal.CLEAN_UP && cleaning != id) {
            cleaning = id;
            later(CLEAN_UP_MS, () -> members().forEach(member -> reportPhase(member, MemberPhase.NONE, 0)));
        }
    }

    private void download(HostPort member, int step) {
        boolean ends = step > PROGRESS_REPORTS;
        reportPhase(member, ends ? MemberPhase.STAGED : MemberPhase.DOWNLOADING, BYTES * (step - 1) / PROGRESS_REPORTS);
        if (ends) {
            cluster.node(member).releaseSlot();
        } else {
            later(PROGRESS_MS, () -> download(member, step + 1));
        }
    }

    private void reportPhase(HostPort member, MemberPhase phase, long bytes) {
        LoadDirective wanted = load;
        MemberLoadState state = new MemberLoadState();
        state.setLoadId(wanted == null ? 0 : wanted.getLoadId());
        state.setPhase(phase);
        state.setBytesDone(bytes);
        state.setBytesTotal(BYTES);
        state.setFilesTotal(1);
        state.setFilesDone(bytes == BYTES ? 1 : 0);
        state.setMessage("");
        state.setManifestDigest(wanted == null ? "" : wanted.getManifestDigest());
        state.setVerified(phase == MemberPhase.STAGED);
        state.setChangeSequence(++changes);
        state.setIncarnation(1);
        members.put(member, state);
        cluster.node(primary()).report(lastDirective);
    }

    /** Adds the group's load state to the primary's report. */
    void describe(ReplicaReport report) {
        LoadDirective wanted = load;
        report.setPublishedLoadId(published);
        if (wanted != null) {
            PartitionLoadReport loadReport = new PartitionLoadReport();
            loadReport.setLoadId(wanted.getLoadId());
            loadReport.setMembers(new LinkedHashMap<>());
            members.forEach((member, state) -> loadReport.getMembers().put(Wire.address(member), state.deepCopy()));
            report.setLoad(loadReport);
        }
    }

    private HostPort primary() {
        return Wire.hostPort(lastDirective.getPrimary());
    }

    private List<HostPort> members() {
        List<HostPort> all = new ArrayList<>(Wire.hostPorts(lastDirective.getSecondaries()));
        all.add(primary());
        return all;
    }

    private void later(long delayMs, Runnable task) {
        cluster.time().schedule(delayMs, task);
    }
}

package dev.sluice.bulkload.load.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.load.FileTotals;
import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.LoadOrder;
import dev.sluice.bulkload.load.member.InactiveMemberState;
import dev.sluice.bulkload.load.member.LoadRetryBackoff;
import dev.sluice.bulkload.load.member.MemberLoad;
import dev.sluice.bulkload.load.member.MemberReport;
import dev.sluice.bulkload.load.member.MemberState;
import dev.sluice.bulkload.load.member.NodeDelayReasons;
import dev.sluice.bulkload.load.member.StagingInProgress;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.LoadGoal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a primary proposes the publish, and which failed members it can drop. */
class GroupLoadTest {
    private static final HostPort N1 = new HostPort("n1", 1);
    private static final HostPort N2 = new HostPort("n2", 1);
    private static final HostPort N3 = new HostPort("n3", 1);
    private static final FileTotals TOTALS = new FileTotals("digest", 2, 100);
    private static final MemberState STAGED = MemberState.foundStaged(5, TOTALS, true);
    private static final int PREPARED_AT = 1_000;

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "all is there,                    PUBLISH,  true,  true,  false, 0, true",
        "it is not to be published yet,   DOWNLOAD, true,  true,  false, 0, false",
        "other partitions go first,       PUBLISH,  false, true,  false, 0, false",
        "a member has not all files,      PUBLISH,  true,  false, false, 0, false",
        "the engine still prepares it,    PUBLISH,  true,  true,  true,  0, false",
        "it is published here,            PUBLISH,  true,  true,  false, 5, false",
    })
    void thePublishIsProposedIf(
            String why,
            LoadGoal goal,
            boolean isTurn,
            boolean lastIsStaged,
            boolean prepares,
            long published,
            boolean proposed) {
        GroupView view = view(2, published);
        GroupLoad begun = prepares ? GroupLoad.BEGIN.onPreparing(5, PREPARED_AT) : GroupLoad.BEGIN;
        GroupLoad group = begun.onOrder(order(goal, isTurn), view).next();
        group = group.onReport(N1, report(STAGED), view).next();
        group = group.onReport(N2, report(STAGED), view).next();
        MemberState last = lastIsStaged ? STAGED : new StagingInProgress.Fetching(order(goal, isTurn), 1, TOTALS);

        GroupStep step = group.onReport(N3, report(last), view);

        assertThat(proposes(step)).isEqualTo(proposed);
        assertThat(proposes(step.next().onTime(view))).as("it is proposed once").isFalse();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "the others have all files,                  true,  true,  2, true",
        "nobody else could load the file set either, false, true,  2, false",
        "writes need more members,                   true,  true,  3, false",
        "another has not all files,                  true,  false, 2, false",
    })
    void aMemberWhoseLoadFailsIsDroppedIf(
            String why, boolean ofNode, boolean othersAreStaged, int minReplicaCount, boolean givesWay) {
        LoadOrder order = order(LoadGoal.DOWNLOAD, true);
        LoadError error = new LoadError(ErrorCode.ERR_DISK_INSUFFICIENT, "no room");
        GroupView view = view(minReplicaCount, 0);
        GroupLoad group = GroupLoad.BEGIN.onOrder(order, view).next();
        group = group.onReport(N1, report(STAGED), view).next();
        group = group.onReport(
                        N2, report(othersAreStaged ? STAGED : new StagingInProgress.Fetching(order, 1, TOTALS)), view)
                .next();
        group = group.onReport(N3, report(new InactiveMemberState.Failed(order, 1, TOTALS, error, ofNode)), view)
                .next();
        assertThat(group.canDropMember(N3, view)).isEqualTo(givesWay);
        assertThat(group.canDropMember(N1, view)).isFalse();
    }

    @Test
    void aStaleMemberReportChangesNothing() {
        GroupView view = view(2, 0);
        GroupLoad group = GroupLoad.BEGIN.onReport(N1, report(STAGED), view).next();
        MemberReport older = MemberReport.of(load(MemberState.idle()), null, NodeDelayReasons.NONE, 0, 1);
        assertThat(group.onReport(N1, older, view)).isEqualTo(new GroupStep(group, List.of()));
    }

    @Test
    void thePackageDocumentationShowsWhichGoalsAreReached() throws IOException {
        LoadOrder order = order(LoadGoal.DOWNLOAD, true);
        LoadError error = new LoadError(ErrorCode.ERR_DISK_INSUFFICIENT, "no room");
        StringBuilder table = new StringBuilder();
        for (MemberState state : List.of(
                new InactiveMemberState.Idle(5, 1),
                new StagingInProgress.Waiting(order, 1),
                new StagingInProgress.Fetching(order, 1, TOTALS),
                new InactiveMemberState.Paused(order, 1),
                STAGED,
                new InactiveMemberState.Published(5, 1, 0, TOTALS, false),
                new InactiveMemberState.Failed(order, 1, TOTALS, error, true))) {
            String reached = Stream.of(LoadGoal.values())
                    .filter(goal -> GroupLoad.BEGIN
                            .onOrder(order(goal, true), view(2, 0))
                            .next()
                            .onReport(N1, report(state), view(2, 0))
                            .next()
                            .hasReachedGoal(N1))
                    .map(LoadGoal::name)
                    .collect(Collectors.joining(", "));
            table.append(String.format(Locale.ROOT, " * %-11s %s%n", state.phase(), reached.isEmpty() ? "-" : reached));
        }

        assertThat(Files.readString(Path.of("src/main/java/dev/sluice/bulkload/load/group/package-info.java")))
                .contains(table);
    }

    /** The group from the perspective of n1. */
    private static GroupView view(int minReplicaCount, long published) {
        return new GroupView(
                N1, true, true, List.of(N2, N3), List.of(), minReplicaCount, false, published, PREPARED_AT + 1);
    }

    private static boolean proposes(GroupStep step) {
        return step.effects().stream().anyMatch(GroupEffect.Propose.class::isInstance);
    }

    private static LoadOrder order(LoadGoal goal, boolean isTurn) {
        LoadOrder order = LoadOrder.cleanUp(5).withGoal(goal);
        return isTurn ? order : order.awaitingTurn();
    }

    private static MemberReport report(MemberState state) {
        return MemberReport.of(load(state), null, NodeDelayReasons.NONE, 1, 1);
    }

    private static MemberLoad load(MemberState state) {
        return new MemberLoad(state, Optional.empty(), 0, LoadRetryBackoff.NONE);
    }
}

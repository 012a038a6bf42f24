package dev.sluice.meta.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.meta.journal.GroupMembership.Member;
import java.util.List;
import org.junit.jupiter.api.Test;

class MembershipChangesTest {
    private static final long SILENT_MS_MAX = 2_000;
    private static final Member LEADER = member(1, true, 100, 0);
    private static final Member SECOND = member(2, false, 90, 20);
    private static final Member THIRD = member(3, false, 100, 20);
    private static final Member DEAD = member(4, false, 100, 60_000);

    @Test
    void liveMemberIsNotRemovedIfQuorumWouldBeLost() {
        assertThat(refusal(LEADER, SECOND, DEAD, SECOND))
                .contains("without 10.0.0.2:34601", "[10.0.0.4:34601] did not respond recently", "2 of the 2");
        assertThat(refusal(LEADER, SECOND, DEAD, LEADER)).contains("without 10.0.0.1:34601");
    }

    /** A member's journal index and silence change from one look at the group to the next. */
    @Test
    void leavingMemberIsNotCountedWhateverItsProgress() {
        assertThat(refusal(LEADER, SECOND, DEAD, member(2, false, 91, 21))).contains("would lose its quorum");
    }

    @Test
    void deadOrRedundantMemberCanBeRemoved() {
        assertThat(refusal(LEADER, SECOND, DEAD, DEAD)).isEmpty();
        assertThat(refusal(LEADER, SECOND, THIRD, SECOND)).isEmpty();
        assertThat(MembershipChanges.refusal(List.of(LEADER, SECOND, THIRD, DEAD), SECOND, SILENT_MS_MAX))
                .isEmpty();
    }

    @Test
    void lastMemberCannotBeRemoved() {
        assertThat(MembershipChanges.refusal(List.of(LEADER), LEADER, SILENT_MS_MAX))
                .isPresent();
    }

    @Test
    void leaderHandsOverToTheMostUpToDateMember() {
        assertThat(MembershipChanges.successor(List.of(LEADER, SECOND, THIRD), SILENT_MS_MAX))
                .isEqualTo(THIRD);
    }

    /** In an idle group, a dead member's journal is as long as any other. */
    @Test
    void leaderDoesNotHandOverToADeadMember() {
        Member justDied = member(5, false, 100, SILENT_MS_MAX);

        assertThat(MembershipChanges.successor(List.of(LEADER, DEAD, SECOND), SILENT_MS_MAX))
                .isEqualTo(SECOND);
        assertThat(MembershipChanges.successor(List.of(LEADER, justDied, THIRD), SILENT_MS_MAX))
                .isEqualTo(THIRD);
    }

    @Test
    void anotherClustersLeaderIsNotTrusted() {
        GroupIdentity group =
                new GroupIdentity("a", "first", 1, List.of(LEADER.clients(), SECOND.clients()), GroupIdentity.Use.USED);
        assertThat(group.isForeignTo("a", THIRD.clients())).isFalse();
        assertThat(group.isForeignTo("b", SECOND.clients())).isTrue();
        assertThat(group.isForeignTo("", SECOND.clients())).isFalse();
        assertThat(group.isForeignTo("", THIRD.clients())).isTrue();
    }

    private static String refusal(Member one, Member two, Member three, Member leaving) {
        return MembershipChanges.refusal(List.of(one, two, three), leaving, SILENT_MS_MAX)
                .orElse("");
    }

    private static Member member(int number, boolean leads, long index, long silentMs) {
        HostPort address = new HostPort("10.0.0." + number, 34601);
        return new Member("m" + (number - 1), address, address.host() + ":35601", leads, index, silentMs);
    }
}

package dev.sluice.replica.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.time.testing.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node with two primaries and a secondary, which are all ordered to switch. */
final class SwitchPriorityTest {
    private static final long LOAD = 4;

    private final VirtualTime time = new VirtualTime();
    private final NodeSwitches node = new NodeSwitches();
    private final SwitchPriority first = new SwitchPriority(node, time);
    private final SwitchPriority second = new SwitchPriority(node, time);
    private final SwitchPriority secondary = new SwitchPriority(node, time);
    private final List<String> done = new ArrayList<>();

    @BeforeEach
    void orderTheSwitch() {
        first.follow(LOAD, true);
        second.follow(LOAD, true);
        secondary.follow(LOAD, false);
    }

    @Test
    void workResumesInOrderSoonAfterTheLastPrimaryHasSwitched() {
        assertThat(postpone("apply")).isTrue();
        first.follow(LOAD, false);
        time.advance(20);
        assertThat(postpone("report")).isTrue();

        second.follow(LOAD, false);
        time.advance(9);
        assertThat(done).isEmpty();

        time.advance(1);
        assertThat(done).containsExactly("apply", "report");
        assertThat(postpone("later")).isFalse();
        assertThat(time.pending()).isZero();
    }

    @Test
    void aStuckPrimaryDelaysEachLoadOnceAndBriefly() {
        assertThat(postpone("apply")).isTrue();
        time.advance(SwitchPriority.DELAY_MS_MAX);
        assertThat(done).containsExactly("apply");
        assertThat(postpone("report")).isFalse();

        secondary.follow(LOAD + 1, false);
        assertThat(postpone("next load")).isTrue();
    }

    @Test
    void aLateLastSwitchDoesNotExtendTheDelay() {
        postpone("apply");
        time.advance(SwitchPriority.DELAY_MS_MAX - 1);
        first.follow(LOAD, false);
        second.follow(LOAD, false);
        time.advance(1);
        assertThat(done).containsExactly("apply");
    }

    @Test
    void aFailingTaskDoesNotDropTheOthers() {
        secondary.postpone(() -> {
            throw new IllegalStateException("expected by the test");
        });
        postpone("report");
        time.advance(SwitchPriority.DELAY_MS_MAX);
        assertThat(done).containsExactly("report");
    }

    @Test
    void aReplicaThatDoesNotSwitchIsNotDelayed() {
        secondary.follow(0, false);
        assertThat(postpone("report")).isFalse();
    }

    @Test
    void aClosedReplicaDropsItsWorkAndIsNotWaitedFor() {
        first.postpone(() -> done.add("dropped"));
        postpone("apply");
        first.close();
        second.close();
        time.runDue();
        assertThat(done).containsExactly("apply");
    }

    private boolean postpone(String work) {
        return secondary.postpone(() -> done.add(work));
    }
}

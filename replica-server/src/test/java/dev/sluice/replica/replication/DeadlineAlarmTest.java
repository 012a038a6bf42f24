package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DeadlineAlarmTest {
    private final DeadlineAlarm alarm = new DeadlineAlarm();

    @Test
    void aSearchIsDueAtTheEarliestDeadlineButAtMostEvery10Ms() {
        alarm.watch(1_000);
        alarm.watch(2_000);
        assertThat(alarm.takeDue(999)).isFalse();
        assertThat(alarm.takeDue(1_000)).isTrue();

        alarm.watch(1_001);
        assertThat(alarm.takeDue(1_009)).isFalse();
        assertThat(alarm.takeDue(1_010)).isTrue();
    }

    @Test
    void requestsOneTickForANearDeadlineAndAnotherForAnEarlierOne() {
        alarm.watch(1_000);
        assertThat(alarm.wake(749)).isEmpty();
        assertThat(alarm.wake(750)).containsExactly(new Effect.Wake(250));
        assertThat(alarm.wake(760)).isEmpty();

        alarm.watch(900);
        assertThat(alarm.wake(770)).containsExactly(new Effect.Wake(130));
    }

    @Test
    void aDeadlineThatOutlastsItsTickGetsAnotherTick() {
        alarm.watch(1_000);
        alarm.wake(900);

        assertThat(alarm.wake(1_000)).containsExactly(new Effect.Wake(1));
    }
}

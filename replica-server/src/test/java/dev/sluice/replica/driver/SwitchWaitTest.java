package dev.sluice.replica.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.time.testing.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SwitchWaitTest {
    private final VirtualTime time = new VirtualTime();
    private final SwitchWait wait = new SwitchWait(time);
    private final List<String> answered = new ArrayList<>();
    private boolean isBehind = true;

    @Test
    void allReadsOfOneSwitchShareOneSecond() {
        hold(7, 5_000, "first");
        time.advance(900);
        hold(7, 5_000, "second");
        assertThat(answered).isEmpty();
        time.advance(110);
        assertThat(answered).containsExactly("first", "second");
        assertThat(hold(7, 5_000, "third")).isFalse();
        assertThat(hold(8, 5_000, "of the next switch")).isTrue();
    }

    @Test
    void aReadWaitsUntilTheSwitchOrAsLongAsItsClientCan() {
        hold(7, 5_000, "patient");
        hold(7, 50, "hurried");
        time.advance(60);
        assertThat(answered).containsExactly("hurried");
        isBehind = false;
        time.advance(5);
        assertThat(answered).containsExactly("hurried", "patient");
    }

    private boolean hold(long loadId, long waitMsMax, String name) {
        return wait.hold(loadId, () -> isBehind, waitMsMax, () -> answered.add(name));
    }
}

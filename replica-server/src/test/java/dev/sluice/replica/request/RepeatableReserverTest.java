package dev.sluice.replica.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class RepeatableReserverTest {
    @Test
    void aRepeatedReadNeedsOnlyTheLargerOfItsReplies() {
        AtomicLong reserved = new AtomicLong();
        RepeatableReserver memory = new RepeatableReserver(reserved::addAndGet);
        memory.reserve(100);
        memory.startOver();
        memory.reserve(60);
        memory.reserve(60);
        assertThat(reserved).hasValue(120);
    }
}

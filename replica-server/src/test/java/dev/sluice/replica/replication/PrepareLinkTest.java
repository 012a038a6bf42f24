package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PrepareLinkTest {
    private final PrepareLink link = new PrepareLink();

    @ParameterizedTest
    @CsvSource({"20, 1100000, 1400000", "25000, 30000000, 34000000"})
    void theWindowIsHalfASecondOfTrafficUpToALimit(long megabits, long bytesMin, long bytesMax) {
        for (long nowMs = 0; nowMs < 3_000; nowMs += 10) {
            link.onAnswered(link.onSent(1_250 * megabits, nowMs), nowMs + 10);
        }

        assertThat(link.state().freeBytes()).isBetween(bytesMin, bytesMax);
    }

    /** The durations are those of successive prepares of 100 KB. */
    @ParameterizedTest
    @CsvSource({
        "500 500, 5000",
        "10 10 500 500 500, 5000",
        "500 500 3000, 5000",
        "3000, 0",
        "10 3000, 0",
        "200 200 200, 0",
        "500 500 500 500 500 10 10 10, 0"
    })
    void onlyALinkThatKeepsQueueingIsForecastToBeSlow(String durationsMs, long megabyteMs) {
        long nowMs = 0;
        for (String durationMs : durationsMs.split(" ", -1)) {
            PrepareLink.Sent sent = link.onSent(100_000, nowMs);
            nowMs += Long.parseLong(durationMs);
            link.onAnswered(sent, nowMs);
        }
        assertThat(link.state().forecast().earliestMs(1_000_000, nowMs)).isEqualTo(nowMs + megabyteMs);

        link.onSent(10, nowMs + 11_000);
        assertThat(link.state().forecast()).isEqualTo(LinkForecast.INSTANT);
    }

    @Test
    void anIdleLinkForgetsItsWindow() {
        link.onAnswered(link.onSent(10_000_000, 0), 10);

        link.onSent(100_000, 60_000);

        assertThat(link.state().freeBytes()).isNegative();
    }

    @Test
    void aHungReplicaDoesNotKeepTheLinkFull() {
        PrepareLink.Sent hung = link.onSent(1_000_000, 0);
        link.onAnswered(link.onSent(10, 0), 5);
        LinkState free = link.state();

        link.onFailed(hung, 5);

        assertThat(free.freeBytes()).isPositive();
        assertThat(link.state()).isEqualTo(free);
    }

    @Test
    void aFailedPrepareFreesItsBytes() {
        long before = link.state().freeBytes();

        link.onFailed(link.onSent(1_000_000, 0), 5);

        assertThat(link.state().freeBytes()).isEqualTo(before);
    }

    @Test
    void busyPartitionsShareTheWindow() {
        link.onAnswered(link.onSent(1_000_000, 0), 0);

        IntStream.range(0, 9).forEach(partition -> link.onSent(200_000, 0));

        assertThat(link.state().shareBytes()).isEqualTo(100_000);
    }

    @Test
    void aQueuedPrepareIsNotRepeatedBeforeASlowLinkCanHaveDeliveredIt() {
        assertThat(link.onSent(2_000, 0).transferMsMax()).isLessThan(50);
        link.onSent(1_000_000, 0);
        assertThat(link.onSent(10, 0).transferMsMax()).isBetween(8_000L, 30_000L);
    }

    /** Each link has carried 200 KB in the given times, and this one has been busy with another 200 KB for {@code waitMs}. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # this link, the other, waitMs, much slower
            800,  80,     300, true
            800,  80,     100, false
            300,  80,     300, false
            2,    2,      300, true
            ,     80,     300, false
            ,     80,     500, true
            800,  ,      3000, false
            800,  2 700,  800, false
            800,  2 200,  800, true
            """)
    void linksAreComparedByTheirRates(@Nullable String ownMs, @Nullable String otherMs, long waitMs, boolean isSlower) {
        PrepareLink own = carried(ownMs);
        own.onSent(200_000, 10_000);

        assertThat(own.state().isMuchSlowerThan(carried(otherMs).state(), 10_000 + waitMs))
                .isEqualTo(isSlower);
    }

    @Test
    void aPrepareBehindAnAlmostDeliveredOneDoesNotInflateTheRate() {
        link.onSent(100_000, 0);

        link.onAnswered(link.onSent(0, 990), 1_000);

        assertThat(link.state().bytesPerSecond()).isEqualTo(100_000);
    }

    @Test
    void aLinkThatIsStuckOrBrokenIsNotTheFasterOne() {
        PrepareLink other = carried("2");
        PrepareLink.Sent stuck = other.onSent(2_000_000, 10_000);
        link.onSent(200_000, 10_000);
        assertThat(link.state().isMuchSlowerThan(other.state(), 11_000)).isFalse();

        other.onFailed(stuck, 11_000);
        assertThat(link.state().isMuchSlowerThan(other.state(), 11_000)).isFalse();
    }

    @Test
    void anOldRateOfTheOtherLinkProvesNothing() {
        link.onSent(200_000, 60_000);

        assertThat(link.state().isMuchSlowerThan(carried("2").state(), 63_000)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"1000, 2000, true", "990, 2000, true", "0, 2000, false", "1000, 1100, false"})
    void onlyAPrepareInALongQueueIsExcused(long decidedAtMs, long nowMs, boolean isExcused) {
        link.onSent(1_000_000, 1_000);

        assertThat(link.state().explainsWaitUntilMs(decidedAtMs, decidedAtMs, nowMs))
                .isEqualTo(decidedAtMs + (isExcused ? 4_000 : 0));
    }

    private static PrepareLink carried(@Nullable String timesMs) {
        PrepareLink link = new PrepareLink();
        long nowMs = 9_600;
        for (String ms : timesMs == null ? new String[0] : timesMs.split(" ", -1)) {
            PrepareLink.Sent sent = link.onSent(200_000, nowMs);
            nowMs += Long.parseLong(ms);
            link.onAnswered(sent, nowMs);
        }
        return link;
    }
}

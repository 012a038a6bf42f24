package dev.sluice.meta.guardian;

import static dev.sluice.meta.guardian.Clusters.n;
import static dev.sluice.meta.guardian.Notation.history;
import static dev.sluice.meta.guardian.Notation.servers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.meta.state.MetaState;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When an operator may stop, forget or drain n1. See {@link Notation}. */
final class ServerRemovalTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            123           | ok, ok, ok               | true
            213           | ok, ok, ok               | true
            12            | ok, ok                   | false
            12 replicas=1 | ok, ok                   | true
            12 drop       | ok, ok                   | true
            123 123       | ok, ok, stale            | false
            123           | ok, ok, silent           | false
            123           | ok, ok, hung             | false
            123           | ok, ok, learner          | false
            123           | misses=3, ok, ok         | false
            123 suspend   | ok, secondary, secondary | false
            # It is no member.
            2            | ok, ok           | true
            2            | learner, ok      | false
            2            | dead learner, ok | true
            12 2 suspend | ok, ok           | false
            """)
    void aServerMayStopIfItsPartitionsStayWritable(String history, String servers, boolean mayStop) {
        MetaState state = history(history);

        assertThat(new StopCheck(state, servers(state, servers), 2, true, RemovalGuard.NONE)
                        .findObstacles(Set.of(n(1))))
                .hasSize(mayStop ? 0 : 1);
    }

    /** S3.10. */
    @Test
    void theServerWithTheOnlyCopyOfAKeptEpochMayNotStop() {
        MetaState state = history("123");
        RemovalGuard guard =
                (any, partition, leaving) -> leaving.contains(n(1)) ? Optional.of("epoch") : Optional.empty();
        StopCheck check = new StopCheck(state, servers(state, "ok, ok, ok"), 2, true, guard);

        assertThat(check.findObstacles(Set.of(n(1)))).hasSize(1);
        assertThat(check.findObstacles(Set.of(n(2)))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            23          | dead   | true
            23          | left   | true
            23          | silent | false
            23          | ok     | false
            123         | dead   | false
            21          | dead   | false
            123 suspend | dead   | true
            1 suspend   | dead   | false
            1 drop      | dead   | true
            """)
    void aServerMayBeForgottenIfItServesNothingAndHasNoLastCopy(String history, String server, boolean mayForget) {
        MetaState state = history(history);

        assertThat(ForgetNodeCheck.findObstacle(n(1), state, servers(state, server))
                        .isEmpty())
                .isEqualTo(mayForget);
    }

    @Test
    void aMistypedAddressIsNotForgotten() {
        assertThat(ForgetNodeCheck.findObstacle(n(9), history("123"), new Clusters().view()))
                .isPresent();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            234          | ok, ok, ok, ok     | complete
            123 234 23   | ok, ok, ok, ok     | complete
            123          | ok, ok, ok, ok     | moving
            1234         | ok, ok, ok, ok     | moving
            123          | ok, ok, ok, full   | blocked
            12           | ok, ok, ok, ok     | blocked
            123 23       | ok, ok, ok, ok     | blocked
            123 suspend  | ok, ok, ok, ok     | blocked
            213          | ok, silent, ok, ok | blocked
            123          | ok, ok, dead, ok   | blocked
            123 forget=3 | ok, ok, dead, ok   | moving
            12 drop      | ok, ok             | complete
            12 drop      | ok, failed         | blocked
            12 drop      | ok, empty          | blocked
            12 drop      | ok, dead           | blocked
            """)
    void aDrainIsCompleteOnceNoCopyDependsOnTheServer(String history, String servers, String expected) {
        MetaState state = history(history + " drain=1");

        Map<HostPort, Drains.Progress> progress =
                Drains.progress(state, servers(state, servers), Map.of(), RemovalGuard.NONE);

        assertThat(progress.values())
                .map(each -> each.isComplete() ? "complete" : each.obstacle().isEmpty() ? "moving" : "blocked")
                .containsExactly(expected);
    }
}

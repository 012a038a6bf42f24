package dev.sluice.meta.guardian;

import static dev.sluice.meta.guardian.Clusters.P;
import static dev.sluice.meta.guardian.Notation.history;
import static dev.sluice.meta.guardian.Notation.nodes;
import static dev.sluice.meta.guardian.Notation.servers;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Ballot;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReplicaRankingTest {
    /** A copy is the ballot of its last mutation (0 without a log), its committed and prepared decrees, its known ballot and its load. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a later ballot                      | 3 4 5 3 0 | 2 4 9 3 0
            a longer log                        | 3 4 6 3 0 | 3 5 5 3 0
            an engine beyond the log            | 0 7 7 3 0 | 3 4 6 3 0
            a log beyond the engine             | 3 4 6 3 0 | 0 5 5 3 0
            a log as long as the engine         | 3 4 6 3 0 | 0 6 6 3 0
            a ballot that the engine has missed | 3 4 6 3 0 | 0 9 9 2 0
            an engine beyond an abandoned log   | 0 5 5 4 0 | 3 4 6 3 0
            a log with a later load             | 3 4 6 3 8 | 0 5 5 4 7
            an engine with a later load         | 0 2 2 3 8 | 3 4 6 3 7
            the later load of two engines       | 0 2 2 3 8 | 0 9 9 3 7
            the later decree of two engines     | 0 9 9 3 7 | 0 8 8 3 7
            """)
    void theCopyWithTheLatestWritesWinsInAnyOrder(String reason, String winner, String loser) {
        for (List<String> copies : List.of(List.of(winner, loser), List.of(loser, winner))) {
            assertThat(ReplicaRanking.mostComplete(copies, ReplicaRankingTest::position))
                    .as(reason)
                    .contains(winner);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ok, log=6, failed log=9, silent log=9 | 2
            stale logBallot=0 log=9, logBallot=2  | 2
            log=0, empty                          | ''
            """)
    void anOperatorIsOfferedTheBestUsableCopy(String servers, String best) {
        assertThat(ReplicaRanking.mostCompleteAlive(P, servers(history("123 suspend"), servers)).stream())
                .containsExactlyElementsOf(nodes(best));
    }

    @ParameterizedTest
    @CsvSource({"2, 2", "0, 5"})
    void theDataOfACopyWithoutALogMayBeAsNewAsItsLastConfiguration(long lastBallot, long expected) {
        assertThat(ReplicaView.onDisk(new Ballot(5), 4, 4, new Ballot(lastBallot), false)
                        .ballotOfData())
                .isEqualTo(new Ballot(expected));
    }

    @Test
    void aCopyThatARestartedServerCannotOpenHasFailed() {
        assertThat(ReplicaView.onDisk(new Ballot(5), 4, 4, Ballot.NONE, true).isFailed())
                .isTrue();
    }

    private static ReplicaRanking.Position position(String copy) {
        long[] numbers =
                Stream.of(copy.split(" ", -1)).mapToLong(Long::parseLong).toArray();
        return new ReplicaRanking.Position(
                new Ballot(numbers[0]), numbers[1], numbers[2], new Ballot(numbers[3]), numbers[4]);
    }
}

package dev.sluice.meta.guardian;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.Beat;
import dev.sluice.wire.internal.DiskHealth;
import dev.sluice.wire.internal.LinkHealth;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who is blamed for broken links. A link is written as the digits of its two servers. */
class ReachabilityTest {
    @ParameterizedTest
    @CsvSource({
        "12 21 13 31, 0, false, 1",
        "12 21, 0, false, 2",
        "23 32, 0, false, 2", // not the end on the leader's machine
        "21 31, 0, false, ''", // a paused server sees no delay itself
        "12 21 13 31 23 32, 0, false, ''",
        "12 21 13 31, 40, false, ''", // saturated CPUs
        "12 21 13 31, 0, true, ''", // the bursts of a load
    })
    void lateProbesBlameOneServerUnlessSomethingElseExplainsThem(
            String late, int paused, boolean loads, String blamed) {
        Map<HostPort, Beat> beats = new TreeMap<>();
        for (int from = 1; from <= 3; from++) {
            Beat beat =
                    new Beat().setPausedPercent(paused).setDisks(List.of(new DiskHealth().setReceivesTransfers(loads)));
            for (int to = 1; to <= 3; to++) {
                if (to != from) {
                    beat.putToReached("127.0.0." + to + ":" + to, true);
                    beat.putToLinks(
                            "127.0.0." + to + ":" + to, new LinkHealth(late.contains(from + "" + to) ? 50 : 2, 2));
                }
            }
            beats.put(new HostPort("127.0.0." + from, from), beat);
        }

        assertThat(new Reachability(beats, Map.of(), "127.0.0.3")
                        .findWorst(node -> false, Map.of())
                        .map(blame -> Integer.toString(blame.node().port()))
                        .orElse(""))
                .isEqualTo(blamed);
    }

    @ParameterizedTest
    @CsvSource({
        "3, 21 31, 1", // a blocked port
        "3, 12 13, 1", // it reaches nobody
        "3, 12 13 21 31, 1",
        "3, 12, ''",
        "3, 12 21, ''",
        "2, 12, ''",
        "3, 12 13 21 23 31 32, ''",
        "4, 13 14 23 24 31 32 41 42, ''", // two racks
        "4, 21 31 41 12 32 42, 12",
    })
    void onlyAServerAtTheEndOfAllItsBrokenLinksIsBlamed(int servers, String broken, String blamed) {
        Map<HostPort, Beat> beats = new TreeMap<>();
        for (int from = 1; from <= servers; from++) {
            Beat beat = new Beat();
            for (int to = 1; to <= servers; to++) {
                if (to != from) {
                    beat.putToReached("127.0.0.1:" + to, !broken.contains(from + "" + to));
                }
            }
            beats.put(new HostPort("127.0.0.1", from), beat);
        }
        Reachability links = new Reachability(beats, Map.of(), "");

        assertThat(beats.keySet().stream()
                        .filter(node -> links.findFault(node).isPresent())
                        .map(node -> Integer.toString(node.port()))
                        .collect(Collectors.joining()))
                .isEqualTo(blamed);
    }
}

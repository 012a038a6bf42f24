package dev.sluice.redis.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SharedRoutes;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.common.HostPort;
import dev.sluice.common.time.Clock;
import dev.sluice.common.time.SystemClock;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Commands are only planned, so the client opens no connection. */
final class OwnWritesTest {
    @Test
    void onlyWrittenKeysLeaveTheHedgedTable() {
        try (SluiceClient client =
                SluiceClient.connect(List.of(new HostPort("127.0.0.1", 1)), ClientOptions.DEFAULTS)) {
            Clock clock = new SystemClock();
            Keyspace keyspace = new Keyspace(client, new SharedRoutes(client), "users", 10);
            Commands commands = Commands.withWrites(keyspace, new Cursors(), new KeyCount(clock), clock, () -> {});
            Session session = new Session(commands, new ServerStats(10, clock), Passwords.NONE, 1, 1024, () -> {});
            Table hedged = keyspace.table("users");

            WriteStep write = (WriteStep) accept(session, "MSET", "a", "b", "c", "d");
            accept(session, "SET", "d", "not applied");
            Step pipelined = accept(session, "GET", "a");
            write.start().forEach(session::onWritten);

            assertThat(tableOf(pipelined)).isNotEqualTo(hedged);

            assertThat(Stream.of("a", "b", "c", "d"))
                    .filteredOn(key -> tableOf(accept(session, "GET", key)).equals(hedged))
                    .containsExactly("b", "d");
        }
    }

    private static Step accept(Session session, String... words) {
        return session.accept(Stream.of(words).map(word -> word.getBytes(UTF_8)).toArray(byte[][]::new), 0);
    }

    private static Table tableOf(Step read) {
        Footprint footprint = new Footprint();
        footprint.plan(read);
        return footprint.reads().get(0).key().table();
    }
}

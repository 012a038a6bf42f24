package dev.sluice.integration.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.RowKey;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.dist.onebox.Onebox;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.integration.SharedCluster;
import dev.sluice.shell.ShellCommand;
import dev.sluice.testing.Leases;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** A client that stays open reads every row, without a failure, while {@code rename --replace} exchanges its app. */
@Timeout(180)
@Tag("long")
final class ReplaceAppTest {
    private static final List<RowKey> KEYS = IntStream.range(0, 40)
            .mapToObj(index -> new RowKey(("user" + index).getBytes(UTF_8), new byte[0]))
            .toList();

    private final AtomicBoolean isReading = new AtomicBoolean(true);
    private final AtomicInteger rounds = new AtomicInteger();
    private Onebox onebox;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        onebox = Onebox.start(
                OneboxLayout.onFreePorts(directory.resolve("cluster"), 1, 3).with(Leases.LONG));
    }

    @AfterEach
    void stop() {
        onebox.close();
    }

    @Test
    void readsContinueThroughARestoreAndAChangeOfThePartitionCount(@TempDir Path directory) throws Exception {
        try (SluiceClient client = SluiceClient.connect(onebox.layout().metaServers(), ClientOptions.DEFAULTS)) {
            SharedCluster.makeHealthy(onebox, client);
            Table users = create(client, "users", 2);
            Path backups = directory.resolve("backups");
            shell(0, "checkpoint_app users --to " + backups + " --watch");
            fill(users, "damaged");
            CompletableFuture<Void> reader =
                    CompletableFuture.runAsync(() -> readUntilStopped(users), task -> new Thread(task).start());
            try {
                shell(0, "restore_app restored --from " + backups + " --watch");
                assertThat(shell(1, "rename restored users --replace")).contains("has rows as of");
                assertThat(shell(0, "rename restored users --replace --force"))
                        .contains("'recall 1 restored'", "discarded the client writes that 'restored' lacks")
                        .containsOnlyOnce("WARNING");
                awaitReads(reader, users, "users");

                create(client, "larger", 8);
                fill(users, "written");
                assertThat(shell(1, "rename larger users --replace"))
                        .contains("a client wrote to app 'users'", "--force");
                assertThat(shell(1, "rename larger users --force")).contains("without --replace");
                assertThat(shell(1, "rename users users --replace")).contains("cannot replace itself");
                fill(users, "written after the refusal");
                assertThat(shell(0, "rename larger users --replace --force"))
                        .contains("newer than any load or restore of 'larger'", "discarded the client writes");
                awaitReads(reader, users, "larger");

                shell(0, "recall 1 first; rename first users --replace --force");
                awaitReads(reader, users, "damaged");
            } finally {
                isReading.set(false);
            }
            reader.join();

            // A renamed app keeps answering.
            shell(0, "rename users users_damaged; restore_app users --from " + backups + " --watch");
            await().untilAsserted(() -> assertThat(users.batchGet(KEYS).join())
                    .allSatisfy(
                            row -> assertThat(row.orElseThrow()).asString(UTF_8).isEqualTo("users")));
        }
    }

    private static Table create(SluiceClient client, String name, int partitions) {
        client.admin().createApp(name, partitions, 3, Map.of(), true);
        fill(client.table(name), name);
        return client.table(name);
    }

    private static void fill(Table table, String value) {
        KEYS.stream()
                .map(key -> table.put(key.hashKey(), key.sortKey(), value.getBytes(UTF_8)))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private void readUntilStopped(Table table) {
        while (isReading.get()) {
            RowKey key = KEYS.get(rounds.incrementAndGet() % KEYS.size());
            assertThat(table.get(key.hashKey(), key.sortKey()).join()).isPresent();
            assertThat(table.batchGet(KEYS).join()).allMatch(Optional::isPresent);
        }
    }

    private void awaitReads(CompletableFuture<Void> reader, Table table, String value) {
        int wanted = rounds.get() + KEYS.size();
        await().until(() -> reader.isDone() || rounds.get() > wanted);
        assertThat(reader).isNotDone();
        await().untilAsserted(() -> assertThat(table.batchGet(KEYS).join())
                .allSatisfy(row -> assertThat(row.orElseThrow()).asString(UTF_8).isEqualTo(value)));
    }

    private String shell(int expectedCode, String command) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        int code = new CommandLine(new ShellCommand())
                .setOut(writer)
                .setErr(writer)
                .execute("-m", onebox.layout().metaServers().get(0).toString(), "-t", "20000", "-c", command);
        assertThat(code).as(output.toString()).isEqualTo(expectedCode);
        return output.toString();
    }
}

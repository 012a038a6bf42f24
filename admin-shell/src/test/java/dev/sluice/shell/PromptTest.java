package dev.sluice.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.shell.cli.ExitCodes;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.jline.terminal.Terminal;
import org.jline.terminal.impl.DumbTerminal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PromptTest {
    private final FakeServer server = new FakeServer();
    private final SluiceClient client = SluiceClient.connect(List.of(server.address()), ClientOptions.DEFAULTS);
    private final ByteArrayOutputStream screen = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    @Test
    void promptContinuesAfterFailedCommandUntilExit() throws IOException {
        type("get k s\nuse orders\nset k s 'a!b \\x00'\nget k s\nexit\nset k s never\n");

        assertThat(screen.toString(UTF_8))
                .contains("no app is selected")
                .contains("orders >>> ")
                .contains("\"a!b \\x00\"");
        assertThat(server.rows.values()).singleElement().isEqualTo("a!b \0".getBytes(UTF_8));
    }

    @Test
    void endOfInputExits() throws IOException {
        type("use orders\n");

        assertThat(screen.toString(UTF_8)).contains("OK");
    }

    @Test
    void historyPersistsAcrossSessions() throws IOException {
        type("use orders\nls\n");

        assertThat(directory.resolve("history"))
                .content()
                .contains("use orders")
                .contains("ls");
    }

    @Test
    void linesWithCredentialsAreNotSaved() throws IOException {
        type("restore_app --store-args 'secret_key=hidden'\nuse orders\n");

        assertThat(directory.resolve("history"))
                .content()
                .contains("use orders")
                .doesNotContain("hidden");
    }

    @Test
    void aHistoryThatOthersCanReadIsMadePrivate() throws IOException {
        Path history = Files.writeString(directory.resolve("history"), "1:ls\n");
        Files.setPosixFilePermissions(history, PosixFilePermissions.fromString("rw-r--r--"));

        type("use orders\n");

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(history)))
                .isEqualTo("rw-------");
        assertThat(history).content().contains("1:ls", "use orders");
    }

    @ParameterizedTest
    @ValueSource(strings = {"binary", "binary/history", "."})
    void anUnusableHistoryGetsOneWarningAndIsLeftAlone(String name) throws IOException {
        byte[] bytes = {(byte) 0xff, '\n'};
        Path binary = Files.write(directory.resolve("binary"), bytes);

        type("use orders\nset k s v\nget k s\n", directory.resolve(name));

        assertThat(screen.toString(UTF_8))
                .containsOnlyOnce("warning: the history is not saved in " + directory.resolve(name))
                .contains("--history", "\"v\"");
        assertThat(binary).hasBinaryContent(bytes);
    }

    @Test
    void discardingTheHistoryGetsNoWarning() throws IOException {
        Logger jline = Logger.getLogger("org.jline");
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        StreamHandler handler = new StreamHandler(log, new SimpleFormatter());
        jline.addHandler(handler);
        try {
            type("use orders\n", Path.of("/dev/null"));
        } finally {
            jline.removeHandler(handler);
            handler.close();
        }

        assertThat(screen.toString(UTF_8) + log.toString(UTF_8)).doesNotContainIgnoringCase("history");
    }

    @Test
    void interruptStopsWatchButNotShell() throws IOException {
        server.loadAnswers.add(server.load(BulkLoadStatus.BLS_DOWNLOADING, true, 10));
        try (PipedOutputStream keys = new PipedOutputStream();
                Terminal terminal = new DumbTerminal(new PipedInputStream(keys), screen)) {
            CompletableFuture<Integer> prompt = CompletableFuture.supplyAsync(
                    () -> Prompt.run(terminal, client, "", false, directory.resolve("history")),
                    task -> new Thread(task).start());
            keys.write("query_bulk_load_status -a orders --watch; drop orders\n".getBytes(UTF_8));
            keys.flush();
            await().until(() -> screen.toString(UTF_8).contains("10%"));

            terminal.raise(Terminal.Signal.INT);
            await().until(() -> screen.toString(UTF_8).contains("the load continues"));
            keys.write("exit\n".getBytes(UTF_8));
            keys.flush();

            assertThat(prompt).succeedsWithin(Duration.ofSeconds(60)).isEqualTo(ExitCodes.DONE);
            assertThat(server.apps).as("an interrupted watch ends its line").containsKey("orders");
        }
    }

    private void type(String keys) throws IOException {
        type(keys, directory.resolve("history"));
    }

    private void type(String keys, Path history) throws IOException {
        try (Terminal terminal = new DumbTerminal(new ByteArrayInputStream(keys.getBytes(UTF_8)), screen)) {
            assertThat(Prompt.run(terminal, client, "", false, history)).isEqualTo(ExitCodes.DONE);
        }
    }
}

package dev.sluice.integration.process;

import static dev.sluice.integration.process.ProcessCluster.APP;
import static dev.sluice.integration.process.ProcessCluster.REPLICAS;
import static dev.sluice.integration.process.ProcessCluster.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.Table;
import dev.sluice.dist.onebox.OneboxProcesses;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers keep their data in a locale with its own digits, and with a default charset that is not UTF-8. */
@Tag("long")
@Tag("soak")
@Tag("extended")
final class LocaleTest {
    private static final int ROWS = 200;
    private static final char ARABIC_ZERO = '\u0660';

    @TempDir
    private Path directory;

    @Test
    void rowsSurviveAKillOfAllServers() throws Exception {
        List<String> options = new ArrayList<>(FastStartupJvmOptions.withClassArchive());
        options.addAll(List.of("-Duser.language=ar", "-Duser.country=EG", "-Dfile.encoding=ISO-8859-1"));
        try (ProcessCluster cluster = ProcessCluster.start(directory, 2, Map.of(), ProcessCluster.CLIENT, options)) {
            Table table = cluster.client().table(APP);
            for (int row = 0; row < ROWS; row++) {
                table.put(bytes("key" + row), bytes(""), bytes("value" + row)).join();
            }
            OneboxProcesses processes = cluster.processes();
            processes.killMetaServer(0);
            for (int server = 0; server < REPLICAS; server++) {
                processes.killReplicaServer(server);
            }
            List<Path> stored = list(directory);
            for (int server = 0; server < REPLICAS; server++) {
                localizeSegments(processes.replicaDirectory(server));
            }

            processes.startMetaServer(0);
            for (int server = 0; server < REPLICAS; server++) {
                processes.startReplicaServer(server);
            }
            cluster.awaitEqualReplicas();

            for (int row = 0; row < ROWS; row++) {
                assertThat(table.get(bytes("key" + row), bytes("")).join()).hasValue(bytes("value" + row));
            }
            assertThat(Stream.concat(stored.stream(), list(directory).stream()))
                    .map(path -> directory.relativize(path).toString())
                    .allMatch(name -> name.matches("\\p{ASCII}*") && !name.endsWith(".err"));
        }
    }

    /** Gives the segments the names that earlier releases gave them in this locale. */
    private static void localizeSegments(Path server) throws IOException {
        for (Path file : list(server)) {
            if (file.resolveSibling("").endsWith("log")) {
                StringBuilder name = new StringBuilder();
                file.getFileName()
                        .toString()
                        .chars()
                        .forEach(c -> name.append((char) (c >= '0' && c <= '9' ? c - '0' + ARABIC_ZERO : c)));
                // A URI gives the name in UTF-8, whatever the locale of this JVM.
                String uri = file.resolveSibling("").toUri() + URLEncoder.encode(name.toString(), UTF_8);
                Files.move(file, Path.of(URI.create(uri)));
            }
        }
    }

    private static List<Path> list(Path root) throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            return paths.toList();
        }
    }
}

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.BuildOptions;
import dev.sluice.bulkload.build.FileSetBuilder;
import dev.sluice.bulkload.build.Row;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.store.LocalBlockStore;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.LoadSource;
import dev.sluice.client.LoadStatus;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.common.HostPort;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.OneboxProcesses;
import dev.sluice.dist.onebox.Readiness;
import dev.sluice.wire.bulkload.BulkLoadControlType;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.LoadMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * Leaves the data of a cluster behind, with what its apps have to hold in {@code expected.tsv}: app, hash key, sort key, value.
 * {@code checkpoints.tsv} lists the rows of app checkpoints in the same way. {@code make} runs this source with the classes of any
 * commit, so it calls only what every release has, and reaches later features through the shell.
 */
public final class StoredData {
    /** No other cluster listens there, and the data names these addresses. */
    private static final String HOST = "127.0.83.1";

    private static final List<HostPort> META =
            List.of(new HostPort(HOST, 34601), new HostPort(HOST, 34602), new HostPort(HOST, 34603));
    private static final List<HostPort> REPLICAS =
            List.of(new HostPort(HOST, 34801), new HostPort(HOST, 34802), new HostPort(HOST, 34803));
    private static final int PARTITIONS = 2;
    private static final int PATIENCE_MS = 120_000;
    private static final int DECADES_SECONDS = 1_500_000_000;

    private final Path directory;
    private final List<HostPort> metaServers;
    private final OneboxProcesses processes;
    private final SluiceClient client;
    private final Map<String, Map<String, String>> expected = new TreeMap<>();
    private final Map<String, Map<String, String>> checkpoints = new TreeMap<>();

    private StoredData(Path directory, List<HostPort> metaServers, OneboxProcesses processes, SluiceClient client) {
        this.directory = directory;
        this.metaServers = metaServers;
        this.processes = processes;
        this.client = client;
    }

    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]).toAbsolutePath();
        boolean isKilled = arguments[1].equals("killed");
        int format = Integer.parseInt(arguments[2]);
        List<HostPort> metaServers = format >= 6 ? META : META.subList(0, 1);
        OneboxLayout layout = new OneboxLayout(directory.resolve("cluster"), metaServers, REPLICAS, Map.of())
                .with(Map.of(
                        "block_service.local_service.args", directory.resolve("sets").toString(),
                        "replication.allow_fault_points", "true"));
        ClientOptions patient =
                ClientOptions.DEFAULTS.withTimeoutMs(20_000).withAdminTimeoutMs(20_000);
        try (OneboxProcesses processes = OneboxProcesses.start(layout, List.of("-XX:TieredStopAtLevel=1"));
                SluiceClient client = SluiceClient.connect(metaServers, patient)) {
            Readiness.await(client, REPLICAS.size(), PATIENCE_MS);
            StoredData data = new StoredData(directory, metaServers, processes, client);
            if (format >= 2) {
                await("format " + format, () -> String.valueOf(format)
                        .equals(client.admin().clusterInfo().get("format")));
            }
            data.write();
            if (format >= 3) {
                data.closeJournalSegment();
                data.writeImage(1);
            }
            data.replace();
            data.merge();
            data.loadBehind();
            data.drop();
            if (format >= 5) {
                data.checkpoint();
            }
            if (format >= 6) {
                data.checkpointIncrementally();
                data.schedule();
                data.pauseCheckpoint();
                data.markEpochs();
            }
            if (format >= 3) {
                data.writeImage(2);
                data.awaitJournalPurge();
            }
            // What follows is in the journal only, behind the newest image.
            data.pause();
            if (isKilled) {
                data.killInAPublish();
            }
            data.save("expected.tsv", data.expected);
            data.save("checkpoints.tsv", data.checkpoints);
        }
        System.exit(0);
    }

    private void write() throws Exception {
        Table table = create("written", Map.of("business.info", "kept"));
        for (int i = 0; i < 40; i++) {
            put(table, "h" + i % 7, "s" + i, "v" + i, i % 2 == 0 ? 0 : DECADES_SECONDS);
        }
        put(table, "h1", "", "x".repeat(3_000), 0);
        put(table, "h2", "s2", "written again", 0);
        table.put(bytes("h3"), bytes("expires"), bytes("soon"), 1).get();
        remove(table, "h4", "s4");
        table.incr(bytes("counter"), bytes(""), 42).get();
        expect("written", "counter", "", "42");
    }

    private void replace() throws Exception {
        Table table = create("replaced", Map.of(
                "replica.bulk_load_generations_kept", "3", "replica.bulk_load_generation_kept_seconds", "31536000"));
        put(table, "before", "", "gone", 0);
        load("replaced", "first", LoadMode.REPLACE);
        put(table, "between", "", "gone", 0);
        expected.remove("replaced");
        load("replaced", "second", LoadMode.REPLACE);
        put(table, "after", "", "here", 0);
    }

    private void merge() throws Exception {
        Table table = create("merged", Map.of());
        put(table, "before", "", "here", 0);
        put(table, "load", "s1", "older than the load", 0);
        load("merged", "merged", LoadMode.MERGE);
        put(table, "load", "s2", "newer than the load", 0);
    }

    private void loadBehind() throws Exception {
        Table table = create("behind", Map.of("rocksdb.allow_ingest_behind", "true"));
        load("behind", "behind", LoadMode.BEHIND);
        put(table, "load", "s1", "in front of the load", 0);
    }

    private void drop() throws Exception {
        put(create("dropped", Map.of()), "still", "", "here", 0);
        client.admin().dropApp("dropped", DECADES_SECONDS);
    }

    /** Two members of each partition have staged, the third has not begun. */
    private void pause() throws Exception {
        put(create("paused", Map.of()), "before", "", "here", 0);
        client.admin()
                .remoteCommand(REPLICAS.get(2), "replica.max-concurrent-bulk-load-downloading-count", List.of("0"));
        client.admin().startBulkLoad(fileSet("paused", "paused", LoadMode.MERGE));
        await("files of the paused load", () -> staged(0) >= PARTITIONS && staged(1) >= PARTITIONS);
        client.admin().controlBulkLoad("paused", BulkLoadControlType.BLC_PAUSE);
        await("pause", () -> client.admin().queryBulkLoad("paused").status() == BulkLoadStatus.BLS_PAUSED);
        client.admin()
                .remoteCommand(REPLICAS.get(2), "replica.max-concurrent-bulk-load-downloading-count", List.of("5"));
    }

    /** The load is published, and one member has it not, when all servers are killed. */
    private void killInAPublish() throws Exception {
        put(create("published", Map.of()), "before", "", "here", 0);
        client.admin().remoteCommand(REPLICAS.get(0), "replica.fault-point", List.of("engine.before-ingest", "halt"));
        client.admin().startBulkLoad(fileSet("published", "published", LoadMode.MERGE));
        expectLoaded("published", "published");
        processes.awaitReplicaServerEnd(0, Duration.ofMillis(PATIENCE_MS));
        processes.killReplicaServer(1);
        processes.killReplicaServer(2);
        for (int i = 0; i < metaServers.size(); i++) {
            processes.killMetaServer(i);
        }
    }

    /** Only closed segments are purged, and a new Raft term closes one. */
    private void closeJournalSegment() throws Exception {
        for (int i = 0; i < metaServers.size(); i++) {
            processes.killMetaServer(i);
        }
        for (int i = 0; i < metaServers.size(); i++) {
            processes.startMetaServer(i);
        }
        Readiness.await(client, REPLICAS.size(), PATIENCE_MS);
    }

    /** Returns once every meta server has that many images. */
    private void writeImage(int count) throws Exception {
        await("the start of an image", () -> {
            HostPort leader = HostPort.parse(client.admin().clusterInfo().get("primary_meta_server"));
            return client.admin().remoteCommand(leader, "meta.checkpoint", List.of()).contains("\"ok\"");
        });
        await("image " + count, () -> countFiles("cluster", "image-\\d+") == (long) count * metaServers.size());
    }

    private void awaitJournalPurge() throws Exception {
        await("the purge of the journal", () -> countFiles("cluster", "log_(0-\\d+|inprogress_0)") == 0);
    }

    private void checkpoint() throws Exception {
        Table table = create("saved", Map.of());
        for (int i = 0; i < 200; i++) {
            put(table, "h" + i, "s", "saved" + i, i % 2 == 0 ? 0 : DECADES_SECONDS);
        }
        shell("checkpoint_app saved --watch --to " + directory.resolve("sets/backups"));
        checkpoints.put("full", new TreeMap<>(expected.get("saved")));
        put(table, "h1", "s", "changed", 0);
        put(table, "added", "s", "added", 0);
        remove(table, "h2", "s");
    }

    private void checkpointIncrementally() throws Exception {
        shell("checkpoint_app saved --watch --to " + directory.resolve("sets/backups"));
        checkpoints.put("incremental", new TreeMap<>(expected.get("saved")));
        put(client.table("saved"), "h3", "s", "in no checkpoint", 0);
    }

    /** The interval is so long that no further checkpoint is due when a test opens the data. */
    private void schedule() throws Exception {
        put(create("scheduled", Map.of()), "one", "", "row", 0);
        shell("set_checkpoint_schedule scheduled --every 10000d --keep 5 --keep-for 7d --to "
                + directory.resolve("sets/scheduled"));
        await("the scheduled checkpoint", () -> countFiles("sets/scheduled", "bulk_load_info") == 1);
        shell("query_checkpoint scheduled --watch");
    }

    /** A throttle keeps the checkpoint from ending before it is paused. */
    private void pauseCheckpoint() throws Exception {
        Table table = create("interrupted", Map.of());
        for (int i = 0; i < 200; i++) {
            put(table, "h" + i, "s", "x".repeat(2_000), 0);
        }
        throttle("1");
        shell("checkpoint_app interrupted --to " + directory.resolve("sets/interrupted"), "pause_checkpoint interrupted");
        throttle("0");
    }

    private void throttle(String bytesPerSecond) {
        for (HostPort server : REPLICAS) {
            client.admin().remoteCommand(server, "replica.bulk-load-bytes-per-second-max", List.of(bytesPerSecond));
        }
    }

    /** Leaves marks between the writes of the mutation logs. */
    private void markEpochs() throws Exception {
        Table table = create("marked", Map.of());
        for (int epoch = 0; epoch < 2; epoch++) {
            for (int i = 0; i < 10; i++) {
                put(table, "h" + i, "", "before mark " + epoch, 0);
            }
            shell("mark_epoch marked");
        }
        put(table, "h0", "", "after the marks", 0);
    }

    private void shell(String... commands) throws Exception {
        List<String> words = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                "dev.sluice.dist.Sluice",
                "shell",
                "-m",
                String.join(",", metaServers.stream().map(HostPort::toString).toList())));
        for (String command : commands) {
            words.addAll(List.of("-c", command));
        }
        int exitCode = new ProcessBuilder(words).inheritIO().start().waitFor();
        if (exitCode != 0) {
            throw new IllegalStateException(List.of(commands) + " ended with exit code " + exitCode);
        }
    }

    private long countFiles(String below, String namePattern) throws Exception {
        try (Stream<Path> paths = Files.walk(directory.resolve(below))) {
            return paths.filter(path -> path.getFileName().toString().matches(namePattern))
                    .count();
        }
    }

    private Table create(String app, Map<String, String> envs) {
        client.admin().createApp(app, PARTITIONS, REPLICAS.size(), envs, false);
        client.admin().awaitHealthy(app, PATIENCE_MS);
        return client.table(app);
    }

    private void put(Table table, String hashKey, String sortKey, String value, int ttlSeconds) throws Exception {
        await("write", () -> {
            table.put(bytes(hashKey), bytes(sortKey), bytes(value), ttlSeconds).get();
            return true;
        });
        expect(table.name(), hashKey, sortKey, value);
    }

    private void remove(Table table, String hashKey, String sortKey) throws Exception {
        table.remove(bytes(hashKey), bytes(sortKey)).get();
        expected.get(table.name()).remove(hashKey + "\t" + sortKey);
    }

    private void load(String app, String name, LoadMode mode) throws Exception {
        client.admin().startBulkLoad(fileSet(app, name, mode));
        await("load of " + app, () -> client.admin().queryBulkLoad(app).isEnded());
        LoadStatus status = client.admin().queryBulkLoad(app);
        if (status.status() != BulkLoadStatus.BLS_SUCCEED) {
            throw new IllegalStateException(app + ": " + status);
        }
        expectLoaded(app, name);
    }

    private LoadSource fileSet(String app, String name, LoadMode mode) throws Exception {
        int appId = client.admin().app(app).getAppId();
        FileSetLocation place = new FileSetLocation(directory.resolve("sets/" + name).toString(), "here", app);
        BuildOptions options = BuildOptions.of(
                new BulkLoadInfo(appId, app, PARTITIONS), directory.resolve("build"), System.currentTimeMillis());
        new FileSetBuilder(LocalBlockStore.ofAbsolutePaths(), place, options)
                .build(rows(name), new StopSignal(), progress -> {});
        return new LoadSource(app, "here", OneboxLayout.PROVIDER, name, mode);
    }

    private static RowSource rows(String name) {
        List<Row> rows = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            rows.add(new Row(bytes(hashKey(i)), bytes("s" + i), bytes(name + i), i % 2 == 0 ? 0 : DECADES_SECONDS));
        }
        Iterator<Row> each = rows.iterator();
        return new RowSource() {
            @Override
            public Row next() {
                return each.hasNext() ? each.next() : null;
            }

            @Override
            public long line() {
                return 0;
            }
        };
    }

    private void expectLoaded(String app, String name) {
        for (int i = 0; i < 30; i++) {
            expect(app, hashKey(i), "s" + i, name + i);
        }
    }

    private static String hashKey(int row) {
        return row < 10 ? "load" : "load" + row;
    }

    private void expect(String app, String hashKey, String sortKey, String value) {
        expected.computeIfAbsent(app, any -> new TreeMap<>()).put(hashKey + "\t" + sortKey, value);
    }

    private void save(String file, Map<String, Map<String, String>> tables) throws Exception {
        List<String> lines = new ArrayList<>();
        tables.forEach((app, rows) -> rows.forEach((key, value) -> lines.add(app + "\t" + key + "\t" + value)));
        Files.write(directory.resolve(file), lines);
    }

    /** Partitions for which a server has staged a load. */
    private long staged(int server) throws Exception {
        try (Stream<Path> paths = Files.walk(processes.replicaDirectory(server))) {
            return paths.filter(path -> path.toString().matches(".*/load/.*staged.*"))
                    .count();
        }
    }

    private static void await(String what, Callable<Boolean> condition) throws Exception {
        long endMs = System.currentTimeMillis() + PATIENCE_MS;
        Exception last = null;
        while (System.currentTimeMillis() < endMs) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (Exception e) {
                last = e;
            }
            Thread.sleep(20);
        }
        throw new IllegalStateException(what + ": waited " + PATIENCE_MS + " ms", last);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}

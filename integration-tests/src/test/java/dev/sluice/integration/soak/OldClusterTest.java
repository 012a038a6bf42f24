package dev.sluice.integration.soak;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.sluice.client.CheckpointSource;
import dev.sluice.client.CheckpointStatus;
import dev.sluice.client.Checkpoints;
import dev.sluice.client.ScheduleChange;
import dev.sluice.client.StoredCheckpoint;
import dev.sluice.common.data.StaleReadsEnv;
import dev.sluice.common.rpc.FormatVersions;
import dev.sluice.integration.soak.Incidents.Incident;
import dev.sluice.integration.soak.ModeledApp.Value;
import dev.sluice.replica.log.LogOptions;
import dev.sluice.testing.Effort;
import dev.sluice.wire.admin.AppInfo;
import dev.sluice.wire.admin.AppStatus;
import dev.sluice.wire.bulkload.LoadMode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs real servers through 16 simulated days of loads, writes and {@link Incidents}, or 90 in a soak run. All replicas must always match
 * a model, and no garbage may accumulate. In 90 days, all periodic work must run three times. A failed run keeps its logs.
 */
@Tag("long")
@Tag("soak")
@Tag("extended")
final class OldClusterTest {
    private static final Logger LOG = LoggerFactory.getLogger(OldClusterTest.class);
    private static final int DAYS = Effort.isSoak() ? 90 : 16;
    /** A shorter run, for development, omits the final checks. */
    private static final int LAST_DAY = Integer.getInteger("sluice.days", DAYS);
    /** The last days have no incident, so that the final checks see a cluster at rest. */
    private static final int QUIET_DAYS = 5;

    /** The keys of a day overlap those of the days around it. */
    private static final int KEYS_IN_USE = 400;

    private static final int NEW_KEYS_PER_DAY = 10;
    private static final int CHECKPOINT_EVERY_DAYS = Effort.isSoak() ? 10 : 8;
    private static final int CHECKPOINTS_KEPT = 2;
    private static final int GENERATION_KEPT_DAYS = 3;
    /** Longer than the age at which RocksDB compacts a file. The count of the files alone would cause only two compactions. */
    private static final int ARCHIVE_EVERY_DAYS = 8;

    private static final int ARCHIVE_ROWS = 500;
    private static final int LARGE_VALUE_BYTES = 900_000;

    @TempDir
    private Path directory;

    private final long seed = Long.getLong("sluice.seed", Long.getLong("sluice.seeds.first", 0));
    private final Random random = new Random(seed);
    private final PeriodicWork work = new PeriodicWork();
    private final Map<LoadMode, ModeledApp> loaded = new EnumMap<>(LoadMode.class);

    private AgingCluster cluster;
    /** Loaded in mode merge; also has scheduled checkpoints and epochs on demand. */
    private ModeledApp merged;
    /** Loaded by {@link #job}. */
    private ModeledApp nightly;

    private NightlyJob job;
    /** Gets client writes only, and ends epochs on a timer. */
    private ModeledApp written;
    /** Gets enough bytes to fill several segments of its mutation log. */
    private ModeledApp large;
    /** Changes so rarely that only the age of its files causes a compaction. */
    private ModeledApp archive;

    private final List<String> overwrittenInArchive = new ArrayList<>();
    /** The bytes of the nightly app after each day, by server or store. */
    private final Map<String, List<Long>> diskUse = new TreeMap<>();

    @BeforeEach
    void startCluster() throws Exception {
        LOG.info("Seed {}, directory {}", seed, directory);
        cluster = new AgingCluster(directory, null);
        cluster.start(FormatVersions.NEWEST);
        merged = ModeledApp.create(cluster, "merged", 2, Map.of("limits.quota_bytes", "64M"));
        loaded.put(LoadMode.MERGE, merged);
        Map<String, String> keptByAge = Map.of(
                "replica.bulk_load_generations_kept",
                "100",
                "replica.keep_writes_seconds",
                String.valueOf(3 * SteppedClock.DAY_SECONDS),
                "replica.bulk_load_generation_kept_seconds",
                String.valueOf(GENERATION_KEPT_DAYS * SteppedClock.DAY_SECONDS));
        nightly = ModeledApp.create(cluster, "nightly", 2, keptByAge);
        job = new NightlyJob(cluster, nightly, directory.resolve("job"), random);
        loaded.put(
                LoadMode.BEHIND,
                ModeledApp.create(
                        cluster,
                        "behind",
                        2,
                        Map.of("rocksdb.allow_ingest_behind", "true", "replica.keep_writes_seconds", "0")));
        written = ModeledApp.create(
                cluster, "written", 2, Map.of("replica.epoch_interval_ms", "1000", StaleReadsEnv.NAME, "3600"));
        large = ModeledApp.create(cluster, "large", 1, Map.of());
        archive = ModeledApp.create(cluster, "archive", 1, Map.of());
        cluster.awaitHealthy();
    }

    @AfterEach
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void anOldClusterWorksAsOnItsFirstDay() throws Exception {
        Map<Integer, Incident> incidents = new Incidents(cluster, random).byDay(DAYS - QUIET_DAYS, written);
        for (int day = 0; day <= LAST_DAY; day++) {
            cluster.beginDay(day);
            Incident incident = incidents.get(day);
            LOG.info("Day {}{}", day, incident == null ? "" : ": " + incident.name());
            if (day % CHECKPOINT_EVERY_DAYS == 0) {
                restoreScheduledCheckpoint(day);
            }
            if (day % ARCHIVE_EVERY_DAYS == 0) {
                updateArchive(day);
            }
            loadAll(day, incident);
            writeAll(day);
            loaded.values().forEach(ModeledApp::verify);
            nightly.verify();
            written.verify();
            if (incident != null || day == DAYS) {
                large.verify();
                archive.verify();
            }
            observePeriodicWork();
            observeDiskUse();
        }
        LOG.info("Disk use of the nightly app: {}", diskUse);
        if (LAST_DAY < DAYS) {
            cluster.assertNoReplicaFailed();
            abort("the final checks need " + DAYS + " days");
        }
        for (Server server : cluster.replicaServers()) {
            work.countNew(
                    "expiry scans of " + server,
                    server.logLines(": removed ").stream()
                            .filter(line -> line.endsWith(" expired rows"))
                            .toList());
        }
        LOG.info("Periodic work: {}", work.counts());
        assertAll(
                this::assertPeriodicWorkRan,
                () -> cluster.eventually("nothing has piled up").untilAsserted(this::assertBounded),
                () -> cluster.eventually("disk use has stopped growing")
                        .untilAsserted(this::assertDiskUseStoppedGrowing),
                () -> assertThat(job.nightsWithReuse())
                        .as("loads of changes only")
                        .isGreaterThanOrEqualTo(DAYS / 3),
                cluster::assertNoReplicaFailed);
    }

    private void assertPeriodicWorkRan() {
        if (Effort.isSoak()) {
            work.assertEachRan(3, name -> true);
        } else {
            // The other kinds take a month, or depend on the day on which a server's disk is replaced.
            work.assertEachRan(
                    1, name -> !name.matches("(compactions by age|deleted replicas|log trims|journal purges) .*"));
        }
    }

    private void loadAll(int day, @Nullable Incident incident) throws Exception {
        NightlyJob.Night night = job.start();
        for (Map.Entry<LoadMode, ModeledApp> app : loaded.entrySet()) {
            app.getValue().startLoad(app.getKey(), randomRows(day, KEYS_IN_USE / 2));
        }
        night.awaitStart();
        if (incident != null) {
            incident.action().run();
            cluster.awaitHealthy();
        }
        night.finish(incident != null);
        loaded.values().forEach(ModeledApp::awaitLoad);
    }

    private void writeAll(int day) {
        Map<String, Value> atEpoch = merged.expected();
        long epoch = cluster.client().epochs().mark(List.of(merged.name())).join();
        loaded.values().forEach(app -> writeRandomly(app, day));
        writeRandomly(written, day);
        Objects.requireNonNull(loaded.get(LoadMode.BEHIND))
                .writeThroughGateway(
                        Map.of(), Set.of(String.format(Locale.ROOT, "key%05d", day * NEW_KEYS_PER_DAY + KEYS_IN_USE)));
        merged.assertRows(merged.table().atEpoch(epoch), atEpoch);

        Value value = Value.permanent(randomText().repeat(LARGE_VALUE_BYTES / 100));
        large.write(Map.of("one", value, "two", value, "three", value), Set.of());
    }

    /** Some of the keys are ahead of the loads, so that later loads meet written, deleted and expired rows. */
    private void writeRandomly(ModeledApp app, int day) {
        Map<String, Value> puts = randomRows(day + 5, 30);
        Set<String> deletes = new TreeSet<>(randomRows(day + 5, 8).keySet());
        deletes.removeAll(puts.keySet());
        app.write(puts, deletes);
    }

    /** The first call sets the schedule. In turn, the restored app is dropped or replaces the original. A dropped app expires a week later. */
    private void restoreScheduledCheckpoint(int day) {
        Checkpoints checkpoints = cluster.admin().checkpoints();
        String backups = cluster.store().resolve("backups").toString();
        if (day == 0) {
            writeRandomly(merged, day);
            checkpoints.setSchedule(
                    merged.name(),
                    ScheduleChange.NONE
                            .to(backups)
                            .every(Duration.ofDays(CHECKPOINT_EVERY_DAYS))
                            .keep(CHECKPOINTS_KEPT));
        }
        CheckpointStatus ended = cluster.eventually("the scheduled checkpoint")
                .until(
                        () -> checkpoints
                                .query(merged.name())
                                .filter(status -> cluster.clock().dayOf(status.startedAtMs() / 1000) == day),
                        status -> status.isPresent() && status.get().isEnded())
                .orElseThrow();
        assertThat(ended.failure()).isEmpty();
        work.countNew("scheduled checkpoints", Set.of(ended.epoch()));

        String name = "restored_" + day;
        checkpoints.restore(name, CheckpointSource.newest(backups));
        ModeledApp restored = new ModeledApp(cluster, name, merged.expected());
        restored.awaitLoad();
        restored.verify();
        if (day / CHECKPOINT_EVERY_DAYS % 2 == 0) {
            cluster.admin().dropApp(name, 0);
            return;
        }
        cluster.admin().replaceApp(name, merged.name(), false);
        merged = new ModeledApp(cluster, merged.name(), merged.expected());
        loaded.put(LoadMode.MERGE, merged);
        merged.verify();
    }

    /** Overwrites one row of many. Its old value leaves the disks only when the small file with the new value has grown old. */
    private void updateArchive(int day) throws Exception {
        if (day == 0) {
            // RocksDB compacts by age only above the lowest level that has files, and a load goes to the last level.
            Map<String, Value> rows = new TreeMap<>();
            for (int i = 0; i < ARCHIVE_ROWS; i++) {
                rows.put("key" + i, Value.permanent(randomText()));
            }
            archive.startLoad(LoadMode.MERGE, rows);
            archive.awaitLoad();
        } else {
            String key = "key" + day;
            overwrittenInArchive.add(
                    Objects.requireNonNull(archive.expected().get(key)).text());
            archive.write(Map.of(key, Value.permanent(randomText())), Set.of());
        }
    }

    /** The overwritten values of the archive that are still in the server's files. */
    private List<String> obsoleteArchiveValues(Server server) throws IOException, RocksDBException {
        StringBuilder content = new StringBuilder();
        for (Path file : server.files(replicas(archive) + "/engine/\\d+\\.sst")) {
            try (Options options = new Options();
                    ReadOptions reading = new ReadOptions();
                    SstFileReader reader = new SstFileReader(options)) {
                reader.open(file.toString());
                try (SstFileReaderIterator rows = reader.newIterator(reading)) {
                    for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                        content.append(new String(rows.value(), ISO_8859_1));
                    }
                    rows.status();
                }
            }
        }
        return overwrittenInArchive.stream()
                .filter(value -> content.indexOf(value) >= 0)
                .toList();
    }

    private void observePeriodicWork() throws IOException {
        for (Server server : cluster.metaServers()) {
            work.countNew("meta images of " + server, images(server));
            // A segment is renamed when it is closed, so the index of its first entry identifies it.
            work.countNew(
                    "journal purges of " + server,
                    journalSegments(server).stream()
                            .map(file -> file.getFileName().toString().replaceFirst("\\D+(\\d+).*", "$1"))
                            .map(Long::parseLong)
                            .min(Long::compare)
                            .filter(firstIndex -> firstIndex > 0)
                            .stream()
                            .toList());
        }
        for (Server server : cluster.replicaServers()) {
            String progress = cluster.command(server, "replica.query-progress", String.valueOf(large.id()));
            work.countNew("flushes of " + server, Json.numbers(progress, "last_durable_decree"));
            work.countRemovals("log trims", server, logSegments(server));
            work.countRemovals("expired generations", server, generations(server));
            work.countRemovals("deleted replicas", server, replicaIds(server));
            // A compaction may still be writing a file, or may have just deleted it.
            List<String> obsolete = cluster.eventually("the archive's files are complete")
                    .ignoreException(RocksDBException.class)
                    .until(() -> obsoleteArchiveValues(server), any -> true);
            work.countRemovals("compactions by age", server, obsolete);
        }
        work.countRemovals("checkpoint retention", storedCheckpoints());
        work.countRemovals("expired apps", appIds(AppStatus.AS_DROPPED));
        long committed =
                cluster.client().epochs().committed(List.of(written.name())).join();
        work.countNew("periodic epochs", Set.of(committed));
    }

    /** Omits the logs, which have limits of their own that so small an app does not reach. */
    private void observeDiskUse() throws IOException {
        observeDiskUse("store", job.storedFiles());
        for (Server server : cluster.replicaServers()) {
            observeDiskUse(server.toString(), server.files(replicas(nightly) + "/(?!log/|engine/(LOG|MANIFEST)).+"));
        }
    }

    private void observeDiskUse(String place, List<Path> files) {
        diskUse.computeIfAbsent(place, any -> new ArrayList<>())
                .add(files.stream().mapToLong(file -> file.toFile().length()).sum());
    }

    /** Measures again, because the files of a dropped generation stay for a while in real time, which may be many simulated days. */
    private void assertDiskUseStoppedGrowing() throws IOException {
        observeDiskUse();
        diskUse.forEach((place, bytes) -> assertThat(bytes.get(bytes.size() - 1))
                .as("bytes in %s by day: %s", place, bytes)
                .isLessThan(Collections.max(bytes.subList(0, Math.min(30, DAYS - QUIET_DAYS))) * 5 / 4));
    }

    private void assertBounded() throws IOException {
        for (Server server : cluster.metaServers()) {
            assertThat(images(server)).as("images of %s", server).hasSize(2);
            assertThat(journalSegments(server)).as("journal of %s", server).hasSizeLessThanOrEqualTo(2);
        }
        Set<Integer> apps = new TreeSet<>(appIds(AppStatus.AS_AVAILABLE));
        apps.addAll(appIds(AppStatus.AS_DROPPED));
        assertThat(appIds(AppStatus.AS_DROPPED)).as("dropped apps").hasSize(1);
        assertThat(storedCheckpoints()).as("app checkpoints").hasSize(CHECKPOINTS_KEPT);
        for (Server server : cluster.replicaServers()) {
            assertThat(replicaIds(server)).as("apps on the disk of %s", server).isSubsetOf(apps);
            assertThat(logSegments(server).stream()
                            .mapToLong(file -> file.toFile().length())
                            .sum())
                    .as("bytes of the largest log of %s", server)
                    .isLessThan(2L * LogOptions.DEFAULT.segmentBytesMax());
            assertThat(generations(server))
                    .as("generations of %s", server)
                    .hasSizeLessThanOrEqualTo(GENERATION_KEPT_DAYS + 3);
            assertThat(server.files("replica/[^/]+/load/(?!cache).+"))
                    .as("staged files of %s", server)
                    .isEmpty();
            for (Path engine : server.files("replica/[^/]+/engine")) {
                String replica = engine.getName(engine.getNameCount() - 2).toString();
                assertThat(server.files("replica/" + replica + "/engine/\\d+\\.sst"))
                        .as("SST files of %s on %s", replica, server)
                        .hasSizeLessThan(30);
            }
        }
    }

    private static List<Path> images(Server server) throws IOException {
        return server.files("meta/images/image-\\d+");
    }

    private static List<Path> journalSegments(Server server) throws IOException {
        return server.files("meta/journal/.*/log_[^/]+");
    }

    private List<Path> logSegments(Server server) throws IOException {
        return server.files(replicas(large) + "/log/\\w+\\.log");
    }

    private Set<Long> generations(Server server) {
        return Set.copyOf(
                Json.numbers(cluster.command(server, "replica.generations", String.valueOf(nightly.id())), "id"));
    }

    /** The ids of the apps that have a directory on the server, including those that wait for deletion. */
    private static Set<Integer> replicaIds(Server server) throws IOException {
        return server.files("replica/\\d+\\.[^/]+").stream()
                .map(path -> Integer.parseInt(path.getFileName().toString().replaceFirst("\\..*", "")))
                .collect(Collectors.toSet());
    }

    private List<Long> storedCheckpoints() {
        return cluster.admin().checkpoints().list(merged.name()).stream()
                .map(StoredCheckpoint::epoch)
                .toList();
    }

    private List<Integer> appIds(AppStatus status) {
        return cluster.admin().listApps(status).stream().map(AppInfo::getAppId).toList();
    }

    private static String replicas(ModeledApp app) {
        return "replica/" + app.id() + "\\.\\d+";
    }

    /** About that many rows, with the keys of the given day. A third of them expire within a week from today. */
    private Map<String, Value> randomRows(int keysOfDay, int count) {
        Map<String, Value> rows = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            String key =
                    String.format(Locale.ROOT, "key%05d", keysOfDay * NEW_KEYS_PER_DAY + random.nextInt(KEYS_IN_USE));
            int lastDay = random.nextInt(3) == 0 ? cluster.clock().day() + random.nextInt(7) : Value.FOREVER;
            rows.put(key, new Value(randomText(), lastDay));
        }
        return rows;
    }

    /** 100 characters that do not compress, so that they can be found in an SST file. */
    private String randomText() {
        return random.ints(100, '!', '~')
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }
}

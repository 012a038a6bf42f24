package dev.sluice.bulkload.write;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.build.BuildOptions;
import dev.sluice.bulkload.build.BuildProgress;
import dev.sluice.bulkload.build.Row;
import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.store.PartitionSource;
import dev.sluice.bulkload.store.Patience;
import dev.sluice.bulkload.store.testing.FaultyBlockStore;
import dev.sluice.bulkload.store.testing.InMemoryBlockStore;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.write.testing.BuiltSets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** However a rebuild over an existing set ends, a reader finds either the complete old set or the complete new set. */
@Tag("slow")
class StoppedRebuildTest {
    private static final int PARTITIONS = 3;
    private static final FileSetLocation LOCATION = new FileSetLocation("sets", "c", "app");

    private static final long NOW_MS = 1_800_000_000_000L;

    @TempDir
    Path temporary;

    private boolean saysThatItIsThere;

    /** Simulates a killed process, which cannot roll anything back. */
    @Test
    void aRebuildKilledAtAnyStepLeavesACompleteSet() throws Exception {
        Set<String> seen = new TreeSet<>();
        int steps = 0;
        boolean isDone = false;
        while (!isDone) {
            InMemoryBlockStore inner = new InMemoryBlockStore();
            build(new FaultyBlockStore(inner), "old");
            FaultyBlockStore store = new FaultyBlockStore(inner);
            int last = steps++;
            int[] made = {0};
            store.onChange((what, path) -> {
                if (made[0]++ >= last) {
                    throw new BlockStoreException(Kind.PERMANENT, "killed before " + what + " of " + path);
                }
            });
            isDone = isBuilt(store);
            seen.add(find(inner));
            assertThat(findForPegasus(inner)).as("step " + last).isNotEqualTo("mixture");

            store.onChange((what, path) -> {});
            build(store, "new");
            assertThat(find(inner)).isEqualTo("new");
            assertThat(findForPegasus(inner)).isEqualTo("new");
            assertNoManifestBesideAnother(inner);
        }
        assertThat(seen).containsExactly("new", "old");
        assertThat(steps).isGreaterThan(2 * PARTITIONS);
    }

    /** After a single store failure, either the old set or the new set is intact. */
    @Test
    void aRebuildThatFailsAtAnyStepLeavesACompleteSet() throws Exception {
        for (boolean isDoneAllTheSame : new boolean[] {false, true}) {
            Set<String> seen = new TreeSet<>();
            boolean isDone = false;
            for (int step = 0; !isDone; step++) {
                InMemoryBlockStore inner = new InMemoryBlockStore();
                build(new FaultyBlockStore(inner), "old");
                FaultyBlockStore store = new FaultyBlockStore(inner);
                int failing = step;
                int[] made = {0};
                FaultyBlockStore.Change once = (what, path) -> {
                    if (made[0]++ == failing) {
                        throw new BlockStoreException(Kind.PERMANENT, "killed before " + what + " of " + path);
                    }
                };
                if (isDoneAllTheSame) {
                    store.onAnswer(once);
                } else {
                    store.onChange(once);
                }
                boolean isBuilt = isBuilt(store);
                isDone = isBuilt && made[0] <= failing;
                String found = find(inner);
                assertThat(found).as("step " + step).isEqualTo(isBuilt || saysThatItIsThere ? "new" : "old");
                seen.add(found);
            }
            assertThat(seen).containsExactly("new", "old");
        }
    }

    /** The store stays unreachable, so the message can rely only on what had been sent before the failure. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStoreFailureReportsWhichSetIsStoredIfKnown(boolean replaces) throws Exception {
        String notRead = "the new set was not written, and any previous set is unchanged";
        Map<String, String> messages = Map.of(
                LOCATION.partitionPath(1),
                notRead,
                manifestOf(2, replaces),
                replaces ? "the previous set is unchanged" : "no set was written",
                LOCATION.infoPath(),
                "the store may hold either");
        for (String dying : messages.keySet()) {
            InMemoryBlockStore inner = new InMemoryBlockStore();
            if (replaces) {
                build(new FaultyBlockStore(inner), "old");
            }
            boolean[] dead = {false};
            FaultyBlockStore store = new FaultyBlockStore(dying(inner, dead));
            store.onChange((what, path) -> {
                dead[0] |= !what.equals("delete") && path.startsWith(dying);
                requireAlive(dead);
            });

            assertThatThrownBy(() -> build(store, "new"))
                    .hasMessageContaining(messages.get(dying))
                    .hasMessageContaining("connection refused");
            assertThat(find(inner)).isEqualTo(replaces ? "old" : "none");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"No space left on device", "Disk quota exceeded"})
    void aFullStoreIsReportedWithItsRemedy(String reason) {
        FaultyBlockStore store = new FaultyBlockStore(new InMemoryBlockStore());
        store.onChange((what, path) -> {
            throw new BlockStoreException(Kind.PERMANENT, path + ": " + reason);
        });

        assertThatThrownBy(() -> build(store, "new")).hasMessageContaining(reason + "; free some space there");
    }

    private static String manifestOf(int partition, boolean replaces) {
        return LOCATION.manifestPath(partition) + (replaces ? "-" : "");
    }

    private static BlockStore dying(BlockStore inner, boolean[] dead) {
        return (BlockStore) Proxy.newProxyInstance(
                BlockStore.class.getClassLoader(), new Class<?>[] {BlockStore.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("describe")) {
                        requireAlive(dead);
                    }
                    try {
                        return method.invoke(inner, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private static void requireAlive(boolean[] dead) throws BlockStoreException {
        if (dead[0]) {
            throw new BlockStoreException(Kind.PERMANENT, "connection refused");
        }
    }

    /** At each step, a reader takes the description from one moment and the rest of the set from a later moment. */
    @Test
    void aReaderThatIsOvertakenByARebuildNoticesIt() throws Exception {
        InMemoryBlockStore inner = new InMemoryBlockStore();
        build(new FaultyBlockStore(inner), "old");
        BulkLoadInfo before = new FileSetSource(inner, LOCATION).readInfo();
        FaultyBlockStore store = new FaultyBlockStore(inner);
        List<String> results = new ArrayList<>();
        store.onChange((what, path) -> results.add(findWith(inner, before)));
        build(store, "new");
        assertThat(results).contains("old", "none").doesNotContain("new");
    }

    /** S3 does not reveal whether a file exists to users without the list permission, and some users may only write. */
    @Test
    void writeOnlyAccessCanBuildAndReplaceASet() throws Exception {
        InMemoryBlockStore inner = new InMemoryBlockStore();
        Set<String> reads = Set.of("open", "size", "list");
        BlockStore writeOnly = (BlockStore) Proxy.newProxyInstance(
                BlockStore.class.getClassLoader(), new Class<?>[] {BlockStore.class}, (proxy, method, arguments) -> {
                    if (reads.contains(method.getName())) {
                        throw BlockStoreException.denied("access denied", null);
                    }
                    return method.invoke(inner, arguments);
                });
        for (String name : List.of("old", "new")) {
            build(new FaultyBlockStore(writeOnly), name);
            assertThat(find(inner)).isEqualTo(name);
            assertThat(findForPegasus(inner)).isEqualTo(name);
        }
    }

    @Test
    void oneOfTwoConcurrentBuildsReportsTheConflict() throws Exception {
        InMemoryBlockStore inner = new InMemoryBlockStore();
        FaultyBlockStore store = new FaultyBlockStore(inner);
        boolean[] overtaken = {false};
        store.onChange((what, path) -> {
            if (what.equals("commit") && path.equals(LOCATION.infoPath()) && !overtaken[0]) {
                overtaken[0] = true;
                inner.put(path, new BulkLoadInfo(0, "app", PARTITIONS).toJson());
            }
        });
        assertThatThrownBy(() -> build(store, "mine")).hasMessageContaining("was written by a concurrent build");
    }

    @Test
    void theOvertakenOfTwoReplacingBuildsReportsTheConflict() throws Exception {
        InMemoryBlockStore inner = new InMemoryBlockStore();
        build(new FaultyBlockStore(inner), "old");
        FaultyBlockStore store = new FaultyBlockStore(inner);
        boolean[] overtaken = {false};
        store.onAnswer((what, path) -> {
            if (what.equals("commit") && path.equals(LOCATION.infoPath()) && !overtaken[0]) {
                overtaken[0] = true;
                try {
                    build(new FaultyBlockStore(inner), "new");
                } catch (Exception e) {
                    throw new AssertionError(e);
                }
            }
        });
        assertThatThrownBy(() -> build(store, "mine")).hasMessageContaining("was written by a concurrent build");
        assertThat(overtaken[0]).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSetStaysIntactWhenAnotherBuildOverwritesAManifest(boolean replaces) throws Exception {
        InMemoryBlockStore inner = new InMemoryBlockStore();
        if (replaces) {
            build(new FaultyBlockStore(inner), "old");
        }
        byte[] others = new Manifest(List.of()).toJson();
        FaultyBlockStore store = new FaultyBlockStore(inner);
        int[] descriptions = {0};
        store.onAnswer((what, path) -> {
            if (what.equals("commit") && path.equals(LOCATION.infoPath()) && ++descriptions[0] == (replaces ? 2 : 1)) {
                inner.put(LOCATION.manifestPath(1), others);
            }
        });
        build(store, "new");
        assertThat(inner.content(LOCATION.manifestPath(1))).isEqualTo(others);
        assertThat(find(inner)).isEqualTo("new");
    }

    @Test
    void aStoreThatIsThrottledForAWhileCostsTimeOnly() throws Exception {
        InMemoryBlockStore inner = new InMemoryBlockStore();
        build(new FaultyBlockStore(inner), "old");
        FaultyBlockStore store = new FaultyBlockStore(inner);
        Set<String> failed = new TreeSet<>();
        store.onChange((what, path) -> {
            if (failed.add(what + path)) {
                throw new BlockStoreException(Kind.TRANSIENT, path + ": 503 SlowDown");
            }
        });
        List<Long> pauses = new ArrayList<>();
        SetSwitch set = new SetSwitch(store, LOCATION, false, new Patience(1000, pauses::add), NOW_MS);
        List<Manifest> manifests = List.of(new Manifest(List.of()));

        set.perform(new BulkLoadInfo(0, "app", 1).withManifests(manifests), manifests);

        assertThat(new FileSetSource(inner, LOCATION).readAll().manifests()).isEqualTo(manifests);
        assertThat(inner.list(LOCATION.directory())).containsExactly("0", "bulk_load_info");
        assertThat(inner.list(LOCATION.partitionPath(0))).containsExactly("bulk_load_metadata");
        assertThat(pauses).hasSize(failed.size());
    }

    @Test
    void filesOfLongDeadBuildsAreDeletedAndOthersStay() throws Exception {
        InMemoryBlockStore store = new InMemoryBlockStore();
        String dead = BuildName.of(NOW_MS - Duration.ofDays(3).toMillis()) + "-00001.sst";
        String atWork = BuildName.of(NOW_MS - Duration.ofHours(30).toMillis()) + "-00001.sst";
        for (String name : List.of(dead, "." + dead + ".meta", atWork, "of-somebody-else.sst")) {
            store.put(LOCATION.partitionPath(0) + "/" + name, new byte[1]);
        }
        build(new FaultyBlockStore(store), "new");
        assertThat(store.list(LOCATION.partitionPath(0)))
                .contains(atWork, "of-somebody-else.sst")
                .doesNotContain(dead, "." + dead + ".meta");
    }

    private boolean isBuilt(FaultyBlockStore store) throws Exception {
        saysThatItIsThere = false;
        try {
            build(store, "new");
            return true;
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("killed before ");
            saysThatItIsThere = String.valueOf(e.getMessage()).contains("the new set was written");
            if (!saysThatItIsThere) {
                assertThat(e).hasMessageStartingWith("memory:sets/c/app: the previous set is unchanged: ");
            }
            return false;
        }
    }

    /** A set's files are first written to the local disk, which may be full. */
    @Test
    void aDiskFailureReportsThatTheOlderSetRemains() throws Exception {
        InMemoryBlockStore store = new InMemoryBlockStore();
        build(new FaultyBlockStore(store), "old");
        Consumer<BuildProgress> breaking = progress -> {
            if (progress.phase() == BuildProgress.Phase.WRITING) {
                putFileInPlaceOfDirectory();
            }
        };
        assertThatThrownBy(() -> build(new FaultyBlockStore(store), "new", breaking))
                .hasMessageStartingWith("memory:sets/c/app: the previous set is unchanged: ");
        assertThat(find(store)).isEqualTo("old");
    }

    private void putFileInPlaceOfDirectory() {
        try (Stream<Path> directories = Files.list(temporary)) {
            Path partition = directories.findFirst().orElseThrow().resolve("partition-0");
            if (!Files.exists(partition)) {
                Files.createFile(partition);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void build(FaultyBlockStore store, String value) throws Exception {
        build(store, value, progress -> {});
    }

    private void build(FaultyBlockStore store, String value, Consumer<BuildProgress> listener) throws Exception {
        List<Row> rows = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            rows.add(new Row(
                    ("key" + i).getBytes(UTF_8), new byte[0], ("row of the " + value + " set").getBytes(UTF_8), 0));
        }
        BuildOptions options = BuildOptions.of(new BulkLoadInfo(0, "app", PARTITIONS), temporary, NOW_MS)
                .withThreads(1)
                .withSst(new SstOptions(500, SstOptions.Compression.NONE));
        new FileSetBuilder(store, LOCATION, options).build(BuiltSets.source(rows), new StopSignal(), listener);
    }

    /** Pegasus checks the description's partition count, and reads the manifests at the regular paths. */
    private static String findForPegasus(InMemoryBlockStore store) {
        String info = new String(store.content(LOCATION.infoPath()), UTF_8);
        if (!info.contains("\"partition_count\":" + PARTITIONS + ",")) {
            return "none";
        }
        Set<String> values = new TreeSet<>();
        for (int i = 0; i < PARTITIONS; i++) {
            try {
                PartitionSource partition = new FileSetSource(store, LOCATION).partition(i);
                for (SstFile file : partition.readManifest().files()) {
                    values.add(value(partition, file));
                }
            } catch (SourceException | IOException e) {
                return "mixture";
            }
        }
        return values.size() == 1 ? values.iterator().next() : "mixture";
    }

    private static String value(PartitionSource partition, SstFile file) throws IOException {
        byte[] content = partition.open(file, 0, file.size()).readAllBytes();
        return new String(content, UTF_8).contains("row of the new set") ? "new" : "old";
    }

    private static void assertNoManifestBesideAnother(InMemoryBlockStore store) throws IOException {
        for (int i = 0; i < PARTITIONS; i++) {
            assertThat(store.list(LOCATION.partitionPath(i)))
                    .contains("bulk_load_metadata")
                    .noneMatch(name -> name.startsWith("bulk_load_metadata-"));
        }
    }

    private static String find(InMemoryBlockStore store) {
        try {
            return findWith(store, new FileSetSource(store, LOCATION).readInfo());
        } catch (SourceException e) {
            return "none";
        }
    }

    /** Reads like the meta leader: all manifests must match the description, and all files must exist. */
    private static String findWith(InMemoryBlockStore store, BulkLoadInfo info) {
        FileSetSource source = new FileSetSource(store, LOCATION);
        Set<String> values = new TreeSet<>();
        try {
            for (int i = 0; i < info.partitionCount(); i++) {
                Manifest manifest = source.readManifest(info, i);
                source.partition(i).checkSizes(manifest);
                for (SstFile file : manifest.files()) {
                    values.add(value(source.partition(i), file));
                }
            }
        } catch (SourceException | IOException e) {
            return "none";
        }
        assertThat(values).hasSize(1);
        return values.iterator().next();
    }
}

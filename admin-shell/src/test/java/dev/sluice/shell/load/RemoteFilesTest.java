package dev.sluice.shell.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.LocalBlockStore;
import dev.sluice.bulkload.store.StorePlace;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemoteFilesTest {
    private final RunConsole terminal = new RunConsole(new PrintWriter(new StringWriter()));
    private BlockStore store = LocalBlockStore.ofAbsolutePaths();

    @TempDir
    private Path bucket;

    @TempDir
    private Path temporary;

    @Test
    void copiesKeepTheirNamesAndAreRemoved() throws Exception {
        put("a/rows.csv", "first");
        put("b/rows.csv", "second");
        try (RemoteFiles remote = new RemoteFiles(temporary, terminal)) {
            Path first = Objects.requireNonNull(fetch(remote, "a/rows.csv"));
            assertThat(fetch(remote, "b/rows.csv")).hasFileName("rows.csv").hasContent("second");
            assertThat(first).hasContent("first");
            assertThat(remote.nameOf(first)).isEqualTo("s3://bucket/a/rows.csv");
        }
        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    void fileThatIsReplacedDuringTheDownloadIsNotTruncated() throws Exception {
        put("rows.csv", "medium");
        BlockStore local = store;
        Deque<String> versions = new ArrayDeque<>(List.of("tiny", "the longest"));
        store = (BlockStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {BlockStore.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("open") && !versions.isEmpty()) {
                        put("rows.csv", versions.removeFirst());
                    }
                    return method.invoke(local, arguments);
                });
        try (RemoteFiles remote = new RemoteFiles(temporary, terminal)) {
            assertThat(fetch(remote, "rows.csv")).hasContent("the longest");
        }
    }

    @Test
    void directoryMustBeAFileSet() throws Exception {
        put("set/bulk_load_info", "{}");
        put("export/part-0.parquet", "");
        try (RemoteFiles remote = new RemoteFiles(temporary, terminal)) {
            assertThat(fetch(remote, "set")).isNull();
            assertThatThrownBy(() -> fetch(remote, "export")).hasMessageContaining("name each of its files");
            assertThatThrownBy(() -> fetch(remote, "rows.csv")).hasMessage("s3://bucket/rows.csv: no such file");
        }
    }

    @Test
    void onlyTheDownloadsOfKilledRunsAreRemoved() throws Exception {
        Path killed = Files.createDirectory(temporary.resolve("sluice-input-1"));
        Files.createFile(killed.resolve("lock"));
        try (DownloadDirectory first = new DownloadDirectory(temporary);
                DownloadDirectory second = new DownloadDirectory(temporary)) {
            assertThat(killed).doesNotExist();
            assertThat(List.of(first.path(), second.path())).allMatch(Files::exists);
        }
    }

    private void put(String name, String content) throws Exception {
        Files.createDirectories(bucket.resolve(name).getParent());
        Files.writeString(bucket.resolve(name), content);
    }

    private @Nullable Path fetch(RemoteFiles remote, String name) throws Exception {
        return remote.fetch(
                "s3://bucket/" + name,
                new StorePlace(store, bucket.resolve(name).toString()));
    }
}

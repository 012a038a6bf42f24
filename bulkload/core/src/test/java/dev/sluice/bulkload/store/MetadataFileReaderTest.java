package dev.sluice.bulkload.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.testing.InMemoryBlockStore;
import dev.sluice.common.memory.MemoryBudget;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Reads of manifests share a memory budget. */
class MetadataFileReaderTest {
    private static final MemoryBudget MEMORY = MetadataFileReader.MEMORY;
    private static final Manifest EMPTY = new Manifest(List.of());
    private static final BulkLoadInfo INFO = new BulkLoadInfo(0, "app", 1).withManifests(List.of(EMPTY));

    private final InMemoryBlockStore store = new InMemoryBlockStore();
    private final FileSetLocation location = new FileSetLocation("/sets", "cluster", "app");
    private final FileSetSource source = new FileSetSource(store, location);

    @Test
    void aReadWaitsUntilMemoryIsAvailable() throws Exception {
        store.put(location.manifestPath(0), EMPTY.toJson());
        FutureTask<Manifest> read = new FutureTask<>(() -> source.readManifest(INFO, 0));

        MEMORY.charge(MEMORY.limit());
        try {
            new Thread(read).start();
            await().until(MEMORY::hasWaiters);
            assertThat(read).isNotDone();
        } finally {
            MEMORY.release(MEMORY.limit());
        }

        assertThat(read.get()).isEqualTo(EMPTY);
    }

    @Test
    void aManifestCountsWhileItIsUsedAndNoLonger() throws Exception {
        store.put(location.manifestPath(0), EMPTY.toJson());
        long whileUsed = source.useManifest(INFO, 0, manifest -> MEMORY.used());
        BulkLoadInfo ofAnotherBuild = new BulkLoadInfo(0, "app", 1, 1, List.of("0".repeat(64)), "");
        assertThatThrownBy(() -> source.readManifest(ofAnotherBuild, 0)).isInstanceOf(SourceException.class);
        store.put(location.manifestPath(0), new byte[] {'{'});
        assertThatThrownBy(() -> source.readManifest(INFO, 0)).isInstanceOf(SourceException.class);

        assertThat(whileUsed).isPositive();
        await().until(() -> MEMORY.used() == 0);
    }
}

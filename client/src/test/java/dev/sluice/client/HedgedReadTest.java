package dev.sluice.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.DataRpcs;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.ReadResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class HedgedReadTest {
    private static final byte[] KEY = "k".getBytes(UTF_8);
    private static final int TIMEOUT_MS = 150;
    private static final int DELAY_MS = 10;

    private final VirtualTime time = new VirtualTime();
    private final FakeCluster cluster = new FakeCluster(time);
    private final SluiceClient client =
            new SluiceClient(FakeCluster.METAS, cluster.rpc, ClientOptions.DEFAULTS, time, () -> {});
    private final Table orders = client.table("orders").withTimeoutMs(TIMEOUT_MS);
    private final HostPort primary = cluster.primaryOf("k");
    private final List<HostPort> secondaries = FakeCluster.REPLICAS.stream()
            .filter(server -> !server.equals(primary))
            .toList();

    enum Fault {
        KILLED,
        PAUSED,
        PAUSED_WITH_A_SECONDARY,
        PAUSED_WITH_THE_METAS,
        DEPOSED
    }

    @BeforeEach
    void theRowIsWritten() {
        cluster.hasSecondaries = true;
        assertThat(orders.put(KEY, KEY, KEY)).isCompleted();
    }

    @ParameterizedTest
    @EnumSource
    void noReadFailsDuringAFailoverEvenWithoutABudget(Fault fault) {
        Table hedged = orders.withHedgedReads(DELAY_MS, 0);
        switch (fault) {
            case KILLED -> cluster.rpc.stop(primary);
            case PAUSED -> cluster.rpc.silence(primary);
            case PAUSED_WITH_A_SECONDARY -> List.of(primary, secondaries.get(1)).forEach(cluster.rpc::silence);
            case PAUSED_WITH_THE_METAS -> {
                cluster.rpc.silence(primary);
                FakeCluster.METAS.forEach(cluster.rpc::silence);
            }
            case DEPOSED -> cluster.primaries.put(FakeCluster.partitionOf("k"), null);
        }

        assertAllFound(read(hedged, 1_000, 5));

        assertThat(FakeCluster.REPLICAS.stream()
                        .mapToLong(server -> cluster.rpc.sentTo(server, DataRpcs.GET))
                        .sum())
                .as("requests")
                .isLessThan(1_200);
        assertThat(cluster.rpc.sentTo(cluster.leader, AdminRpcs.QUERY_CONFIG)).isLessThan(40);
    }

    @Test
    void readsReturnToThePrimary() {
        Table hedged = orders.withHedgedReads(DELAY_MS);
        cluster.rpc.silence(primary);
        read(hedged, 100, 5);
        cluster.rpc.resume(primary);
        read(hedged, 100, 5);
        assertNoBackupRequests(hedged);

        cluster.rpc.stop(primary);
        read(hedged, 100, 5);
        cluster.move(FakeCluster.partitionOf("k"), secondaries.get(0));
        assertAllFound(read(hedged, 100, 5));
        assertNoBackupRequests(hedged);
    }

    @Test
    void secondariesThatWereAddedLaterAreFound() {
        cluster.hasSecondaries = false;
        Table hedged = new SluiceClient(FakeCluster.METAS, cluster.rpc, ClientOptions.DEFAULTS, time, () -> {})
                .table("orders")
                .withTimeoutMs(TIMEOUT_MS)
                .withHedgedReads(DELAY_MS);
        read(hedged, 1, 5);
        cluster.hasSecondaries = true;
        cluster.rpc.silence(primary);

        assertAllFound(read(hedged, 100, 5));
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 3_000})
    void aRemovedSecondaryIsNoLongerAskedAlthoughItAnswers(int gapMs) {
        Table hedged = orders.withHedgedReads(DELAY_MS, 100);
        cluster.delaysMs.put(primary, 3 * DELAY_MS);
        HostPort removed = secondaries.get(0);
        cluster.removed.add(removed);
        read(hedged, 4_000 / gapMs, gapMs);
        long before = cluster.rpc.sentTo(removed, DataRpcs.GET);

        assertAllFound(read(hedged, 100, gapMs));

        assertThat(cluster.rpc.sentTo(removed, DataRpcs.GET)).isEqualTo(before);
    }

    @Test
    void singleBatchesOfScansAreHedgedAndLeaveNoScanOpen() {
        assertThat(orders.put(KEY, "second".getBytes(UTF_8), KEY)).isCompleted();
        Table hedged = orders.withHedgedReads(DELAY_MS, 100);
        ScanOptions oneRow = ScanOptions.all().batchRows(1);
        cluster.delaysMs.put(primary, 3 * DELAY_MS);

        CompletableFuture<List<Row>> first = hedged.firstRows(KEY, oneRow);
        CompletableFuture<PartitionPage> page = hedged.partitionPage(FakeCluster.partitionOf("k"), null, oneRow);
        time.advance(DELAY_MS);

        assertThat(first).isCompletedWithValueMatching(rows -> rows.size() == 1);
        assertThat(page).isCompletedWithValueMatching(found -> found.rows().size() == 1);
        time.advance(TIMEOUT_MS);
        assertThat(cluster.openScans()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"5, 1", "5, 100", "20, 1"})
    void aSlowPrimaryCausesOnlyTheBudgetedLoad(int percent, int gapMs) {
        cluster.delaysMs.put(primary, 3 * DELAY_MS);

        assertAllFound(read(orders.withHedgedReads(DELAY_MS, percent), 1_000, gapMs));

        assertThat(cluster.backupRequests).isBetween(percent * 10 - 1, percent * 10);
    }

    @Test
    void aSecondaryIsAskedAfterTheDelay() {
        cluster.delaysMs.put(primary, 3 * DELAY_MS);
        CompletableFuture<?> read = orders.withHedgedReads(DELAY_MS, 100).get(KEY, KEY);

        time.advance(DELAY_MS - 1);
        assertThat(read).isNotDone();
        time.advance(1);
        assertThat(read).isCompleted();
    }

    @Test
    void anErrorOfASecondaryDoesNotWin() {
        Table hedged = orders.withHedgedReads(DELAY_MS, 100);
        cluster.delaysMs.put(primary, 3 * DELAY_MS);
        secondaries.forEach(secondary -> cluster.refuse(secondary, ErrorCode.ERR_BUSY));
        assertAllFound(read(hedged, 1, 5));

        cluster.refusals.clear();
        int[] asked = {0};
        cluster.answer(
                DataRpcs.GET, key -> new ReadResponse().setValue(Blob.of(KEY)).setError(asked[0]++ == 0 ? 0 : 2));
        assertAllFound(read(hedged, 1, 5));
        assertThat(cluster.backupRequests).isEqualTo(2);
    }

    @Test
    void aReadFailsIfNoMemberAnswers() {
        FakeCluster.REPLICAS.forEach(cluster.rpc::silence);

        assertThat(read(orders.withHedgedReads(DELAY_MS), 100, 5))
                .allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void onlyLookupsOfAHedgedViewAskSecondaries() {
        Table hedged = orders.withHedgedReads(DELAY_MS, 100);
        cluster.rpc.silence(primary);

        List<CompletableFuture<?>> others =
                List.of(orders.get(KEY, KEY), hedged.put(KEY, KEY, KEY), hedged.count(KEY, ScanOptions.all()));
        time.advance(TIMEOUT_MS);

        assertThat(others).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(cluster.backupRequests).isZero();
    }

    @Test
    void invalidSettingsAreRefused() {
        assertThatThrownBy(() -> orders.withHedgedReads(0)).hasMessageContaining("delay of 0 ms");
        assertThatThrownBy(() -> orders.withHedgedReads(1, 101)).hasMessageContaining("101%");
    }

    private void assertNoBackupRequests(Table hedged) {
        int before = cluster.backupRequests;
        assertAllFound(read(hedged, 100, 5));
        assertThat(cluster.backupRequests).isEqualTo(before);
    }

    private List<CompletableFuture<Optional<byte[]>>> read(Table table, int count, int gapMs) {
        List<CompletableFuture<Optional<byte[]>>> reads = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            reads.add(table.get(KEY, KEY));
            time.advance(gapMs);
        }
        time.advance(TIMEOUT_MS);
        return reads;
    }

    private static void assertAllFound(List<CompletableFuture<Optional<byte[]>>> reads) {
        for (CompletableFuture<Optional<byte[]>> read : reads) {
            assertThat(read).isCompletedWithValueMatching(Optional::isPresent);
        }
    }
}

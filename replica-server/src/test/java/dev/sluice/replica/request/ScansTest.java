package dev.sluice.replica.request;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.common.Gpid;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.rpc.LimitExceededException;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineReader;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.testing.InMemoryEngineFactory;
import dev.sluice.replica.mutation.Change.RowChange;
import dev.sluice.replica.traffic.RequestCounts;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.FilterType;
import dev.sluice.wire.data.GetScannerRequest;
import dev.sluice.wire.data.ScanResponse;
import dev.sluice.wire.internal.AppDescription;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parts of section 5.9 that need time to pass, or rows stored in the wrong partition. */
class ScansTest {
    private static final ReplyMemoryReserver UNLIMITED = bytes -> {};
    private static final Gpid GPID = new Gpid(1, 0);
    private static final ReadLimits LIMITS = new ReadLimits(3_000, 30 << 20, 1_000, 30_000, 0);
    private static final int NOT_FOUND = 1;

    private final VirtualTime time = new VirtualTime();
    private final Scans scans = new Scans(time, LIMITS);
    private final CrashableFileSystem files = new CrashableFileSystem();
    private final InMemoryEngineFactory engines = new InMemoryEngineFactory(files, path -> List.of());
    private final AppRules rules = AppRules.of(null);
    private Engine engine;

    @BeforeEach
    void openEngine() throws IOException {
        files.createDirectories(Path.of("/replica"));
        engine = engines.open(Path.of("/replica/engine"));
    }

    @Test
    void aContextEndsFiveMinutesAfterItsLastUse() {
        fill(3);
        ScanResponse first = open(1);
        time.advance(299_000);
        scans.expire(gpid -> true);
        ScanResponse second = scans.continueScan(GPID, engine.reader(), rules, first.getContextId(), UNLIMITED);
        assertThat(second.getError()).isZero();

        time.advance(299_000);
        scans.expire(gpid -> true);
        ScanResponse third = scans.continueScan(GPID, engine.reader(), rules, second.getContextId(), UNLIMITED);
        assertThat(third.getError()).isZero();
        assertThat(third.getContextId()).isEqualTo(-1);

        ScanResponse left = open(1);
        time.advance(301_000);
        scans.expire(gpid -> true);
        assertThat(scans.continueScan(GPID, engine.reader(), rules, left.getContextId(), UNLIMITED)
                        .getError())
                .isEqualTo(NOT_FOUND);
    }

    @Test
    void aContextBelongsToOnePartitionAndOneEngine() {
        fill(3);
        Engine another = engines.open(Path.of("/replica/another"));

        assertThat(scans.continueScan(new Gpid(1, 1), engine.reader(), rules, open(1).getContextId(), UNLIMITED)
                        .getError())
                .isEqualTo(NOT_FOUND);
        assertThat(scans.continueScan(GPID, another.reader(), rules, open(1).getContextId(), UNLIMITED)
                        .getError())
                .isEqualTo(NOT_FOUND);
    }

    @Test
    void expiredAndFilteredRowsAreCounted() {
        fill(5);
        int expired = StoredValue.expiryNow(time.wallMs()) - 1;
        byte[] key = StoredKey.of("old".getBytes(UTF_8), new byte[0]);
        engine.writer().apply(2, List.of(new RowChange(key, StoredValue.of(expired, 0, new byte[] {1}))));
        RequestCounts counts = new RequestCounts(0);
        GetScannerRequest request = request(100)
                .setHashKeyFilterType(FilterType.FT_MATCH_ANYWHERE)
                .setHashKeyFilterPattern(Blob.of("3".getBytes(UTF_8)));
        assertThat(scans.open(GPID, counts, engine.reader(), engine.reader(), rules, request, UNLIMITED)
                        .getKvs())
                .hasSize(1);
        assertThat(counts.filteredRows().total()).isEqualTo(4);
        assertThat(counts.expiredRows().total()).isEqualTo(1);
    }

    @Test
    void theScansOfAPartitionEndWithItsEngine() {
        fill(3);
        long context = open(1).getContextId();
        scans.end(new Gpid(1, 1));
        scans.end(GPID);

        assertThat(scans.continueScan(GPID, engine.reader(), rules, context, UNLIMITED)
                        .getError())
                .isEqualTo(NOT_FOUND);
    }

    /** A leaked snapshot or cursor would keep the engine open, so that it could not be replaced. */
    @ParameterizedTest
    @ValueSource(strings = {"rangeCursor", "seek"})
    void aScanThatCannotBeginLeavesNothingOpen(String damaged) throws InterruptedException {
        fill(3);
        EngineReader failing = failing(EngineReader.class, engine.reader(), damaged);
        assertThatThrownBy(() -> scans.open(GPID, new RequestCounts(0), failing, failing, rules, request(1), UNLIMITED))
                .hasMessage("block 7 is damaged");

        engine.close();
        assertThat(engine.awaitClosed(10)).isTrue();
    }

    @Test
    void idsStartWithAZeroLowHalfAndIncrease() {
        fill(3);
        long first = open(1).getContextId();
        long second = open(1).getContextId();

        assertThat(first & 0xffffffffL).isEqualTo(1);
        assertThat(second).isEqualTo(first + 1);
        assertThat(first).isPositive();
    }

    @Test
    void tooManyScansEvictTheLeastRecentlyUsed() {
        fill(3);
        long oldest = open(1).getContextId();
        time.advance(1);
        long next = open(1).getContextId();
        for (int i = 0; i < 9_999; i++) {
            assertThat(open(1).getError()).isZero();
        }

        assertThat(scans.continueScan(GPID, engine.reader(), rules, oldest, UNLIMITED)
                        .getError())
                .isEqualTo(NOT_FOUND);
        assertThat(scans.continueScan(GPID, engine.reader(), rules, next, UNLIMITED)
                        .getError())
                .isZero();
    }

    @Test
    void rowsOfAnotherPartitionAreHiddenIfTheEnvAndTheRequestEnableIt() {
        fill(40);
        AppRules validating =
                AppRules.of(new AppDescription(1, "t", 2, 3, Map.of("replica.split.validate_partition_hash", "true")));
        AppRules plain = AppRules.of(new AppDescription(1, "t", 2, 3, Map.of()));

        int own = scans.open(
                        GPID,
                        new RequestCounts(0),
                        engine.reader(),
                        engine.reader(),
                        validating,
                        request(100),
                        UNLIMITED)
                .getKvs()
                .size();
        assertThat(own).isBetween(1, 39);
        int others = scans.open(
                        new Gpid(1, 1),
                        new RequestCounts(0),
                        engine.reader(),
                        engine.reader(),
                        validating,
                        request(100),
                        UNLIMITED)
                .getKvs()
                .size();
        assertThat(own + others).isEqualTo(40);
        assertThat(scans.open(
                                GPID,
                                new RequestCounts(0),
                                engine.reader(),
                                engine.reader(),
                                validating,
                                request(100).setValidatePartitionHash(false),
                                UNLIMITED)
                        .getKvs())
                .hasSize(40);
        assertThat(scans.open(
                                GPID,
                                new RequestCounts(0),
                                engine.reader(),
                                engine.reader(),
                                plain,
                                request(100),
                                UNLIMITED)
                        .getKvs())
                .hasSize(40);
    }

    /** Returns a proxy in which the named method throws, also on its snapshots and their cursors. */
    private static <T> T failing(Class<T> type, T target, String failingMethod) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getName().equals(failingMethod)) {
                        throw new EngineException("block 7 is damaged");
                    }
                    Object result = method.invoke(target, arguments);
                    if (result instanceof EngineSnapshot snapshot) {
                        return failing(EngineSnapshot.class, snapshot, failingMethod);
                    }
                    return result instanceof EngineSnapshot.RangeCursor cursor
                            ? failing(EngineSnapshot.RangeCursor.class, cursor, failingMethod)
                            : result;
                }));
    }

    @Test
    void aBatchEndsEarlyWhenMemoryIsShortAndTheScanLosesNoRow() {
        fill(5);
        AtomicInteger rowsLeft = new AtomicInteger(2);
        ReplyMemoryReserver scarce = bytes -> {
            if (rowsLeft.getAndDecrement() <= 0) {
                throw LimitExceededException.temporary("no memory");
            }
        };

        ScanResponse first =
                scans.open(GPID, new RequestCounts(0), engine.reader(), engine.reader(), rules, request(100), scarce);
        assertThatThrownBy(() -> scans.continueScan(GPID, engine.reader(), rules, first.getContextId(), scarce))
                .isInstanceOf(LimitExceededException.class);
        ScanResponse rest = scans.continueScan(GPID, engine.reader(), rules, first.getContextId(), UNLIMITED);

        assertThat(first.getKvs()).hasSize(2);
        assertThat(rest.getKvs()).hasSize(3).doesNotContainAnyElementsOf(first.getKvs());
    }

    @Test
    void theOldestScanEndsWhenTheKeysOfAllScansTakeTooMuchMemory() {
        fill(3);
        byte[] stopKey = new byte[(int) (Scans.KEY_BYTES_MAX / 3)];
        stopKey[0] = -1;
        GetScannerRequest request = request(1).setStopKey(Blob.of(stopKey));
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            ids.add(scans.open(GPID, new RequestCounts(0), engine.reader(), engine.reader(), rules, request, UNLIMITED)
                    .getContextId());
            time.advance(1);
        }

        assertThat(ids)
                .extracting(id -> scans.continueScan(GPID, engine.reader(), rules, id, UNLIMITED)
                        .getError())
                .containsExactly(NOT_FOUND, 0, 0);
    }

    @Test
    void aFullScanWithoutItsFlagResumesBeyondTheLastHashKey() {
        fill(5);
        GetScannerRequest resumed = request(100)
                .setStartKey(open(2).getKvs().get(1).getKey())
                .setStartInclusive(false)
                .setFullScan(false);

        assertThat(scans.open(GPID, new RequestCounts(0), engine.reader(), engine.reader(), rules, resumed, UNLIMITED)
                        .getKvs())
                .hasSize(3);
    }

    private ScanResponse open(int batchSize) {
        return scans.open(
                GPID, new RequestCounts(0), engine.reader(), engine.reader(), rules, request(batchSize), UNLIMITED);
    }

    private static GetScannerRequest request(int batchSize) {
        return new GetScannerRequest()
                .setStartKey(Blob.of(new byte[2]))
                .setStopKey(Blob.of(new byte[] {-1, -1}))
                .setStartInclusive(true)
                .setBatchSize(batchSize)
                .setFullScan(true);
    }

    private void fill(int rows) {
        List<RowChange> changes = new ArrayList<>();
        for (int i = 0; i < rows; i++) {
            byte[] key = StoredKey.of(("k" + i).getBytes(UTF_8), new byte[0]);
            changes.add(new RowChange(key, StoredValue.of(0, 0, new byte[] {1})));
        }
        engine.writer().apply(1, changes);
    }
}

package dev.sluice.replica.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.fileset.SstFile;
import dev.sluice.bulkload.fileset.SstFileName;
import dev.sluice.bulkload.load.FileTotals;
import dev.sluice.bulkload.load.KeepFrom;
import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.LoadOrder;
import dev.sluice.bulkload.load.LoadPlan;
import dev.sluice.bulkload.repack.SstRepacker;
import dev.sluice.bulkload.sst.SstOptions;
import dev.sluice.bulkload.sst.SstWriter;
import dev.sluice.bulkload.store.BlockService;
import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.bulkload.transfer.DownloadOptions;
import dev.sluice.bulkload.transfer.DownloadProgress;
import dev.sluice.bulkload.transfer.PrefetchedFiles;
import dev.sluice.bulkload.transfer.Relay;
import dev.sluice.bulkload.transfer.SlotGate;
import dev.sluice.bulkload.verify.Md5;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.config.Config;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.common.fault.FaultPoints;
import dev.sluice.common.file.DiskSpaceReservations;
import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.time.Clock;
import dev.sluice.common.time.SystemClock;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.ReplicaOptions;
import dev.sluice.replica.throttle.NodeThrottle;
import dev.sluice.replica.throttle.Processors;
import dev.sluice.wire.internal.LoadGoal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class StagingAttemptTest {
    private static final CompletableFuture<Optional<PrefetchedFiles>> NOT_PREFETCHED =
            CompletableFuture.completedFuture(Optional.empty());
    private static final Path DIRECTORY = Path.of("/replica/load");

    @TempDir
    private Path source;

    @TempDir
    private Path target;

    private final ConcurrentLinkedQueue<String> heard = new ConcurrentLinkedQueue<>();
    private NodeThrottle throttle = new NodeThrottle(Config.of(ReplicaOptions.schema()), new SystemClock());
    private boolean isAwaited;

    /** B.1: deleting the replica's directory must wait until the work has stopped writing, not just been asked to stop. */
    @Test
    void aStoppedAttemptEndsOnlyAfterItsDiskIo() throws Exception {
        Manifest manifest = storeFileSet();
        CountDownLatch onDisk = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        CrashableFileSystem files = new CrashableFileSystem();
        files.createDirectories(DIRECTORY);
        files.setFault((operation, path) -> {
            if (path.startsWith(DIRECTORY)) {
                onDisk.countDown();
                awaitQuietly(goOn);
            }
        });
        try (BlockStores stores = new BlockStores(List.of(BlockService.of("local", "local_service", "")));
                NodeLoads node = new NodeLoads(world(files, stores))) {
            StagingAttempt work = work(node, files, manifest);
            work.startFetch(NOT_PREFETCHED, SlotGate.OPEN);
            assertThat(onDisk.await(60, TimeUnit.SECONDS)).isTrue();
            work.stop();
            assertThat(work.ended()).isNotDone();
            assertThat(heard).isEmpty();
            goOn.countDown();
            CompletableFuture<?> ended = work.ended();
            ended.get(60, TimeUnit.SECONDS);
            assertThat(heard).containsExactly("stopped");
        }
    }

    /** B.13, B.22: of two loads that compete for the last free bytes, one is rejected with the sizes and later resumes. */
    @Test
    void insufficientDiskSpaceIsANodeLocalFailureWithSizes() throws Exception {
        Manifest manifest = storeFileSet();
        CrashableFileSystem files = new CrashableFileSystem();
        files.createDirectories(DIRECTORY);
        DiskSpaceReservations ledger =
                new DiskSpaceReservations("data:/replica", () -> 100 + DownloadOptions.DEFAULTS.reserveBytes());
        Path other = Path.of("/replica/2.0/load/8");
        ledger.reserve(other, 98, 0);
        try (BlockStores stores = new BlockStores(List.of(BlockService.of("local", "local_service", "")));
                NodeLoads node = new NodeLoads(world(files, path -> ledger, stores))) {
            StagingAttempt refused = work(node, files, manifest);
            refused.startFetch(NOT_PREFETCHED, SlotGate.OPEN);
            refused.ended().get(60, TimeUnit.SECONDS);
            assertThat(heard)
                    .containsExactly(
                            "failed, of the node: /replica/load/7: needs 3 bytes, but disk data:/replica has 268435556"
                                    + " bytes free, of which 98 are reserved and 268435456 must stay free");

            ledger.releaseBelow(other);
            StagingAttempt again = work(node, files, manifest);
            again.startFetch(NOT_PREFETCHED, SlotGate.OPEN);
            again.ended().get(60, TimeUnit.SECONDS);
            assertThat(heard).hasSize(2).contains("done");
            assertThat(ledger.reservedBytes()).isZero();
        }
    }

    /** The next attempt downloads only that file. */
    @Test
    void aFileCorruptedAfterItsDownloadIsFetchedAgain() throws Exception {
        LocalFileSystem files = new LocalFileSystem();
        Manifest manifest = storeManifest(List.of(storeRow("0.sst"), storeRow("1.sst")));
        try (BlockStores stores = new BlockStores(List.of(BlockService.of("local", "local_service", "")));
                NodeLoads node = new NodeLoads(world(files, stores))) {
            end(work(node, files, target, manifest), attempt -> attempt.startFetch(NOT_PREFETCHED, SlotGate.OPEN));
            Path damaged = target.resolve("7/1.sst");
            byte[] content = Files.readAllBytes(damaged);
            content[10] ^= 1;
            Files.write(damaged, content);
            end(work(node, files, target, manifest), work -> work.startVerify(staged -> {}));
            assertThat(heard).hasSize(2).last().asString().contains("of the node: 1.sst: changed on the local disk");

            Files.delete(source.resolve("0.sst"));
            end(work(node, files, target, manifest), attempt -> attempt.startFetch(NOT_PREFETCHED, SlotGate.OPEN));
            end(work(node, files, target, manifest), work -> work.startVerify(staged -> {}));
            assertThat(heard).hasSize(4).endsWith("done", "done");
            assertThat(damaged).hasSameBinaryContentAs(source.resolve("1.sst"));
        }
    }

    /** The failing thread is that of the load, of its download, or of the second concurrent file. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aThreadStartFailureIsNodeLocal(int threadsMax) throws Exception {
        Manifest manifest = storeManifest(List.of(storeRow("0.sst"), storeRow("1.sst")));
        CrashableFileSystem files = new CrashableFileSystem();
        files.createDirectories(DIRECTORY);
        AtomicInteger started = new AtomicInteger();
        Executor workers = task -> {
            if (started.getAndIncrement() == threadsMax) {
                throw new Error("unable to create native thread");
            }
            task.run();
        };
        try (BlockStores stores = new BlockStores(List.of(BlockService.of("local", "local_service", "")));
                NodeLoads node = new NodeLoads(
                        world(files, stores),
                        DownloadOptions.DEFAULTS,
                        workers,
                        Runnable::run,
                        Runnable::run,
                        StopSignal::sleep)) {
            end(work(node, files, manifest), attempt -> attempt.startFetch(NOT_PREFETCHED, SlotGate.OPEN));
            assertThat(heard).containsExactly("failed, of the node: /replica/load/7: unable to create native thread");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "nightly load, false, 16M, true,  true",
        "lower floor,  false, 4M,  true,  true",
        "raised floor, false, 17M, false, true",
        "restore,      true,  16M, false, false"
    })
    void onlyWorkThatCanWaitWaitsForTheCpuBudget(
            String name, boolean isAwaited, String floor, boolean downloadWaits, boolean verificationWaits)
            throws Exception {
        this.isAwaited = isAwaited;
        VirtualTime time = new VirtualTime();
        SlowProcessors processors = new SlowProcessors();
        throttle = new NodeThrottle(
                Config.of(
                        ReplicaOptions.schema(), Map.of("replication.transfer_throttle_floor_bytes_per_second", floor)),
                processors,
                processors);
        throttle.start(time, time::nowMs);
        time.advance(1_000);
        LocalFileSystem files = new LocalFileSystem();
        Manifest manifest = storeManifest(List.of(storeRow("0.sst"), storeRow("1.sst"), storeRow("2.sst")));
        try (BlockStores stores = new BlockStores(List.of(BlockService.of("local", "local_service", "")));
                NodeLoads node = new NodeLoads(world(files, stores))) {
            end(work(node, files, target, manifest), attempt -> attempt.startFetch(NOT_PREFETCHED, SlotGate.OPEN));
            assertThat(processors.hasSlept.getAndSet(false)).as(name).isEqualTo(downloadWaits);

            StagingAttempt verification = work(node, files, target, manifest);
            end(verification, attempt -> attempt.startVerify(staged -> {}));
            assertThat(processors.hasSlept.get()).as(name).isEqualTo(verificationWaits);
            assertThat(verification.lacksCpu()).as(name).isEqualTo(verificationWaits);
            assertThat(heard).containsExactly("done", "done");
        }
    }

    @ParameterizedTest
    @CsvSource({"canceled, stopped", "awaited from the start, done", "awaited later, done"})
    void aVerificationDoesNotQueueBehindThrottledLoadsIfItIs(String event, String result) throws Exception {
        LocalFileSystem files = new LocalFileSystem();
        Manifest manifest = storeManifest(List.of(storeRow("0.sst")));
        CountDownLatch budget = new CountDownLatch(1);
        try (BlockStores stores = new BlockStores(List.of(BlockService.of("local", "local_service", "")));
                NodeLoads node = new NodeLoads(world(files, stores))) {
            end(work(node, files, target, manifest), attempt -> attempt.startFetch(NOT_PREFETCHED, SlotGate.OPEN));
            for (int i = 0; i < TransferSizing.ofProcess().loadWorkers(); i++) {
                node.workers(LoadPlan.PRIORITY_MAX).execute(() -> awaitQuietly(budget));
            }
            isAwaited = event.equals("awaited from the start");
            StagingAttempt queued = work(node, files, target, manifest);
            queued.startVerify(staged -> {});
            if (event.equals("canceled")) {
                queued.stop();
            } else {
                queued.onAwaited();
            }

            queued.ended().get(30, TimeUnit.SECONDS);
            assertThat(heard).containsExactly("done", result);
        } finally {
            budget.countDown();
        }
    }

    /** Every look at the clock takes 10 ms on four CPUs. */
    private static final class SlowProcessors implements Processors, Clock {
        final AtomicLong ms = new AtomicLong();
        final AtomicBoolean hasSlept = new AtomicBoolean();

        @Override
        public int count() {
            return 2;
        }

        @Override
        public long threadCpuNanos() {
            return 4 * nowNanos();
        }

        @Override
        public void sleep(StopSignal stop, long duration) {
            hasSlept.set(true);
        }

        @Override
        public long nowMs() {
            return ms.addAndGet(10);
        }

        @Override
        public long wallMs() {
            return nowMs();
        }
    }

    private static void end(StagingAttempt work, Consumer<StagingAttempt> start) throws Exception {
        start.accept(work);
        work.ended().get(60, TimeUnit.SECONDS);
    }

    private NodeLoads.World world(FileSystem files, BlockStores stores) {
        return world(files, path -> DiskSpaceReservations.of(files, path), stores);
    }

    private NodeLoads.World world(FileSystem files, Function<Path, DiskSpaceReservations> disks, BlockStores stores) {
        SystemClock clock = new SystemClock();
        Config config = Config.of(ReplicaOptions.schema());
        return new NodeLoads.World(
                files,
                disks,
                stores,
                new SstRepacker(files),
                clock,
                config,
                throttle,
                FaultPoints.none(),
                DIRECTORY.resolve("loads-at-work"));
    }

    private Manifest storeFileSet() throws IOException {
        byte[] content = "any".getBytes(UTF_8);
        Files.write(source.resolve("0.sst"), content);
        return storeManifest(List.of(new SstFile(new SstFileName("0.sst"), content.length, "")));
    }

    private SstFile storeRow(String name) throws Exception {
        Path file = source.resolve(name);
        try (SstWriter writer = new SstWriter(number -> file, SstOptions.DEFAULTS)) {
            writer.add(StoredKey.of(name.getBytes(UTF_8), new byte[0]), StoredValue.of(0, 0, new byte[0]));
            writer.finish();
        }
        return new SstFile(
                new SstFileName(name),
                Files.size(file),
                Md5.of(new LocalFileSystem(), file, new CRC32C(), new StopSignal()));
    }

    private Manifest storeManifest(List<SstFile> files) throws IOException {
        Manifest manifest = new Manifest(files);
        Files.write(source.resolve("bulk_load_metadata"), manifest.toJson());
        return manifest;
    }

    private StagingAttempt work(NodeLoads node, FileSystem files, Manifest manifest) {
        return work(node, files, DIRECTORY, manifest);
    }

    private StagingAttempt work(NodeLoads node, FileSystem files, Path directory, Manifest manifest) {
        LoadOrder order = new LoadOrder(
                7,
                LoadGoal.DOWNLOAD,
                "local",
                source.toString(),
                manifest.digest(),
                0,
                0,
                1,
                "full",
                null,
                LoadPlan.PRIORITY_MAX,
                true,
                KeepFrom.UNSPECIFIED,
                List.of());
        StagingAttempt attempt = new StagingAttempt(
                node,
                new Gpid(1, 0),
                new HostPort("127.0.0.1", 34801),
                false,
                order,
                new StagedLoadStore(files, directory),
                new Listener(),
                staged -> Optional.empty(),
                Relay.NONE);
        if (isAwaited) {
            attempt.onAwaited();
        }
        return attempt;
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private final class Listener implements StagingAttempt.Listener {
        @Override
        public void onManifest(FileTotals totals) {}

        @Override
        public void onProgress(DownloadProgress progress) {}

        @Override
        public void onDone() {
            heard.add("done");
        }

        @Override
        public void onFailed(LoadError error, boolean ofNode) {
            heard.add("failed, of the " + (ofNode ? "node: " : "source: ") + error.message());
        }

        @Override
        public void onStopped() {
            heard.add("stopped");
        }
    }
}

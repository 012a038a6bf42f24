package dev.sluice.replica.upkeep;

import static dev.sluice.replica.driver.OneNode.DISK1;
import static dev.sluice.replica.driver.OneNode.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.driver.OneNode;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.testing.InMemoryEngineFactory;
import dev.sluice.replica.history.GenerationInfo;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.node.AgreedClock;
import dev.sluice.replica.storage.ReplicaDirectory;
import dev.sluice.replica.storage.ReplicaSettings;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.internal.BeatReply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The app's envs override the server's options for the retention of generations. */
class GenerationRetentionTest {
    private static final Gpid P = new Gpid(1, 0);
    private static final long DAY_MS = 86_400_000;

    @Test
    void afterARestartNothingIsDroppedBeforeTheAppsEnvsAreKnown() throws IOException {
        OneNode node = new OneNode(DISK1);
        node.envs = Map.of(GenerationRetention.COUNT_ENV, "3");
        node.sendDirective(P, 1, SELF, List.of());
        Engine engine = node.replica(P).engine();
        for (long load = 1; load <= 3; load++) {
            Publish replacement = new Publish(load, LoadMode.REPLACE, load, "digest");
            engine.writer().publish(engine.status().appliedDecree() + 1, replacement, List.of());
        }
        engine.maintenance().flush();

        node.restart(false, false, DISK1);
        node.time.advance(10_000);
        assertThat(generations(node)).as("the server's default is 1").hasSize(4);

        node.sendDirective(P, 2, SELF, List.of());
        node.time.advance(10_000);
        assertThat(generations(node)).hasSize(4);

        node.envs = Map.of(GenerationRetention.COUNT_ENV, "2");
        node.sendDirective(P, 3, SELF, List.of());
        node.time.advance(10_000);
        assertThat(generations(node)).hasSize(3);
    }

    @Test
    void restartsDoNotExtendTheRetention() throws IOException {
        OneNode node = keepingFor100Seconds();
        replace(node);

        for (int run = 1; run <= 4; run++) {
            assertThat(generations(node)).hasSize(2);
            restart(node);
            node.time.advance(30_000);
        }

        assertThat(generations(node)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {DAY_MS, -DAY_MS})
    void aWrongClockNeitherShortensTheRetentionNorMakesItEndless(long errorMs) throws IOException {
        OneNode node = keepingFor100Seconds();
        node.stepOwnClock(errorMs);
        replace(node);
        node.time.advance(10_000);
        node.stepOwnClock(-errorMs);
        restart(node);
        node.time.advance(10_000);
        node.stepOwnClock(errorMs);
        node.time.advance(10_000);
        node.stepOwnClock(-errorMs);

        node.time.advance(60_000);
        assertThat(generations(node)).hasSize(2);
        node.time.advance(30_000);
        assertThat(generations(node)).hasSize(1);
    }

    @Test
    void aDamagedProgressFileRestartsTheRetention() throws IOException {
        OneNode node = keepingFor100Seconds();
        replace(node);
        node.time.advance(60_000);
        ReplicaDirectory.writeAtomically(node.files, node.replica(P).path().resolve("upkeep.json"), new byte[] {'{'});
        restart(node);

        node.time.advance(90_000);
        assertThat(generations(node)).hasSize(2);
        node.time.advance(20_000);
        assertThat(generations(node)).hasSize(1);
    }

    @Test
    void theGenerationThatWasServedLastIsKeptWhateverItsId() throws IOException {
        OneNode node = new OneNode(DISK1);
        node.sendDirective(P, 1, SELF, List.of());
        replace(node);
        publish(node, new Publish(2, LoadMode.REPLACE, 2, "digest"));
        publish(node, new Publish(3, LoadMode.ROLLBACK, 3, "1"));
        publish(node, new Publish(4, LoadMode.REPLACE, 4, "digest"));

        restart(node);
        node.time.advance(10_000);

        assertThat(generations(node)).extracting(GenerationInfo::id).containsExactly(1L, 4L);
    }

    @Test
    void aGenerationThatIsReplacedAgainIsKeptForTheFullTime() throws IOException {
        OneNode node = keepingFor100Seconds();
        replace(node);
        node.time.advance(90_000);
        publish(node, new Publish(2, LoadMode.ROLLBACK, 2, "0"));
        publish(node, new Publish(3, LoadMode.REPLACE, 3, "digest"));

        node.time.advance(90_000);
        assertThat(generations(node)).extracting(GenerationInfo::id).containsExactly(0L, 3L);
        node.time.advance(20_000);
        assertThat(generations(node)).hasSize(1);
    }

    @Test
    void theGenerationThatARestoreReplacesIsNeverOfferedAndIsDropped() throws IOException {
        OneNode node = keepingFor100Seconds();
        publish(node, new Publish(1, LoadMode.REPLACE, 1, "digest").asRestore());
        assertThat(node.keepsGeneration(P, 0)).isFalse();

        node.time.advance(10_000);
        assertThat(generations(node)).hasSize(1);
    }

    /** B.19. Load 3 has reloaded the export of load 2. */
    @Test
    void aReloadDoesNotDisplaceTheTargetOfARollback() {
        ThreeLoads loads = new ThreeLoads();
        loads.renewals = Map.of(2L, 3L);

        assertThat(loads.keptAfter(5)).containsExactly(1L, 3L);
    }

    @Test
    void noRollbackIsPromisedAGenerationWhoseDropHasBegun() {
        ThreeLoads loads = new ThreeLoads();
        loads.keptAfter(1);

        loads.retention.onTick(loads.engine, Map.of(), Map.of());
        loads.time.pause(2_000);
        loads.retention.onTick(loads.engine, Map.of(GenerationRetention.COUNT_ENV, "2"), Map.of());

        assertThat(List.of(0L, 1L, 2L, 3L))
                .filteredOn(loads.retention::isDropping)
                .containsExactly(0L, 1L);
    }

    @Test
    void theRetentionRestartsWhenAllClocksGoBack() {
        ThreeLoads loads = new ThreeLoads();
        loads.keptAfter(5);
        loads.time.stepWallClock(-DAY_MS);

        assertThat(loads.keptAfter(10)).containsExactly(2L, 3L);
        assertThat(loads.keptAfter(1)).containsExactly(3L);
    }

    /** Generations 0 to 3, on a server that keeps one for 10 s. The app's env is invalid, and so does not count. */
    private static final class ThreeLoads {
        final VirtualTime time = new VirtualTime();
        final CrashableFileSystem files = new CrashableFileSystem();
        final AgreedClock clock = new AgreedClock(time);
        final Engine engine = new InMemoryEngineFactory(files, path -> List.of()).open(Path.of("/engine"));
        final GenerationRetention retention = new GenerationRetention(
                P,
                time,
                clock,
                time::execute,
                new MaintenanceProgress(files, Path.of("/upkeep.json")),
                new ReplicaSettings.Retention(1, 10_000));
        Map<Long, Long> renewals = Map.of();

        ThreeLoads() {
            for (long load = 1; load <= 3; load++) {
                engine.writer().publish(load, new Publish(load, LoadMode.REPLACE, load, "digest"), List.of());
            }
            engine.maintenance().flush();
        }

        List<Long> keptAfter(int seconds) {
            for (int second = 0; second < seconds; second++) {
                clock.onHeartbeatReply(new BeatReply().setWallMs(time.wallMs()).setLeaderClockConfirmed(true), 5_000);
                retention.onTick(engine, Map.of(GenerationRetention.COUNT_ENV, "-1"), renewals);
                time.advance(1_000);
            }
            return engine.status().generations().stream()
                    .map(GenerationInfo::id)
                    .toList();
        }
    }

    private static void publish(OneNode node, Publish publish) {
        Engine engine = node.replica(P).engine();
        engine.writer().publish(engine.status().appliedDecree() + 1, publish, List.of());
        engine.maintenance().flush();
    }

    private static OneNode keepingFor100Seconds() throws IOException {
        OneNode node = new OneNode(DISK1);
        node.envs = Map.of(GenerationRetention.SECONDS_ENV, "100");
        node.sendDirective(P, 1, SELF, List.of());
        return node;
    }

    private static void replace(OneNode node) {
        publish(node, new Publish(1, LoadMode.REPLACE, 1, "digest"));
    }

    private static void restart(OneNode node) throws IOException {
        node.restart(false, false, DISK1);
        node.sendDirective(P, 1, SELF, List.of());
    }

    private static List<GenerationInfo> generations(OneNode node) {
        return node.replica(P).engine().status().generations();
    }
}

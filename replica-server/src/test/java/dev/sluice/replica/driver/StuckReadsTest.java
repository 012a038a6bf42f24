package dev.sluice.replica.driver;

import static dev.sluice.replica.driver.ClientReads.P;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.data.PartitionHash;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.ValueFormat;
import dev.sluice.common.rpc.DataRpcs;
import dev.sluice.common.rpc.Wire;
import dev.sluice.replica.atomic.Increment;
import dev.sluice.replica.atomic.TableValueCodec;
import dev.sluice.replica.disk.DiskWatch;
import dev.sluice.replica.disk.ReadProbe;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.EntityGroup;
import dev.sluice.wire.data.EntityPart;
import dev.sluice.wire.data.GetEntitiesRequest;
import dev.sluice.wire.data.GetEntitiesResponse;
import dev.sluice.wire.data.ReadResponse;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What waits for a disk whose reads hang, and what does not. */
class StuckReadsTest {
    private static final byte[] KEY = StoredKey.of(new byte[] {1}, new byte[0]);

    private final OneNode node = new OneNode(OneNode.DISK1);
    private final ClientReads client = new ClientReads(node, Map.of(), node.time);
    /** Blocking calls that have not returned. */
    private final Deque<Runnable> blocked = new ArrayDeque<>();

    private final DiskWatch watch = new DiskWatch(
            OneNode.DISK1,
            node.disks,
            node.files,
            node.time,
            Runnable::run,
            false,
            new ReadProbe(OneNode.DISK1, node.files, node.time, blocked::add, client.disk));

    StuckReadsTest() throws IOException {}

    @Test
    void aBatchIsAnsweredWithoutItsPartsOnTheStuckDisk() {
        node.partitionCount = 2;
        node.sendDirective(P, 1, OneNode.SELF, List.of());
        node.sendDirective(new Gpid(1, 1), 1, OneNode.SELF, List.of());
        GetEntitiesRequest batch = new GetEntitiesRequest(List.of(part(0), part(1), part(0), part(0), part(0)));
        watch.sample(0);

        client.ask(DataRpcs.GET_ENTITIES, batch);
        tick(900);
        assertThat(client.replies).isEmpty();
        tick(200);
        client.ask(DataRpcs.GET_ENTITIES, batch);

        ErrorCode stuck = ErrorCode.ERR_INVALID_STATE;
        assertThat(client.replies)
                .hasSize(2)
                .allSatisfy(reply -> assertThat(((GetEntitiesResponse) reply).getResults())
                        .map(result -> Wire.error(result.getErr()))
                        .containsExactly(stuck, ErrorCode.ERR_OK, stuck, stuck, stuck));
        runAll(client.pool);
        assertThat(client.replies).hasSize(2);
    }

    @Test
    void aBatchOfOneRowWaitsInThePoolAndIsRefusedThere() {
        EntityPart row = part(0);
        row.getGroups().get(0).setSortKeys(List.of(Blob.of(new byte[] {1})));
        client.ask(DataRpcs.GET_ENTITIES, new GetEntitiesRequest(List.of(row)));
        assertThat(client.replies).isEmpty();
        runAll(client.pool);

        watch.sample(0);
        client.ask(DataRpcs.GET_ENTITIES, new GetEntitiesRequest(List.of(row)));
        tick(1_100);

        assertThat(client.replies)
                .map(reply -> Wire.error(
                        ((GetEntitiesResponse) reply).getResults().get(0).getErr()))
                .containsExactly(ErrorCode.ERR_OK, ErrorCode.ERR_INVALID_STATE);
    }

    @Test
    void aReadThatIsRefusedWhileItRunsIsAnsweredOnce() {
        watch.sample(0);
        client.askAsBackup(DataRpcs.GET, Blob.of(KEY));
        node.onRead = () -> tick(1_100);
        runAll(client.pool);
        assertThat(client.replies).containsExactly(ErrorCode.ERR_INVALID_STATE);

        node.onRead = () -> {};
        runAll(blocked);
        tick(50);
        client.ask(DataRpcs.GET, Blob.of(KEY));
        runAll(client.pool);
        assertThat(client.replies).last().isInstanceOf(ReadResponse.class);
    }

    @Test
    void neitherALongQueueNorAStalledProbeAloneRefusesReads() {
        client.ask(DataRpcs.GET, Blob.of(KEY));
        tick(20_000);
        runAll(client.pool);

        watch.sample(0);
        for (int i = 0; i < 100; i++) {
            client.ask(DataRpcs.GET, Blob.of(KEY));
            tick(50);
            runAll(client.pool);
        }
        assertThat(client.replies).hasSize(101).hasOnlyElementsOfType(ReadResponse.class);
    }

    @Test
    void anIncrementWaitsForTheDiskOffTheEventLoop() {
        node.maintenance = blocked::add;
        List<ErrorCode> answers = new ArrayList<>();
        Increment first = increment(answers);
        Increment second = increment(answers);
        assertThat(answers).isEmpty();

        node.maintenance = node.time::execute;
        runAll(blocked);
        node.time.advance(200);
        assertThat(answers).containsExactly(ErrorCode.ERR_OK, ErrorCode.ERR_OK);
        assertThat(List.of(first.newValue(), second.newValue())).containsExactly(1L, 2L);
    }

    @Test
    void anIncrementDoesNotQueueBehindThePublishesOfOtherApps() {
        node.publishes = blocked::add;
        List<ErrorCode> answers = new ArrayList<>();
        increment(answers);
        assertThat(answers).containsExactly(ErrorCode.ERR_OK);
    }

    @Test
    void anIncrementThatWaitsForTheDiskMayBeRetriedAfterAFailover() {
        node.maintenance = blocked::add;
        List<ErrorCode> answers = new ArrayList<>();
        increment(answers);
        node.sendDirective(P, 2, OneNode.OTHER, List.of(OneNode.SELF));
        assertThat(answers).containsExactly(ErrorCode.ERR_INVALID_STATE);

        node.sendDirective(P, 3, OneNode.SELF, List.of());
        node.maintenance = node.time::execute;
        runAll(blocked);
        assertThat(increment(answers).newValue()).isEqualTo(1);
        assertThat(answers).containsExactly(ErrorCode.ERR_INVALID_STATE, ErrorCode.ERR_OK);
    }

    private Increment increment(List<ErrorCode> answers) {
        Increment increment = new Increment(KEY, 1, 0, new TableValueCodec(ValueFormat.V1, 0));
        node.replica(P).write(increment, WriteOrigin.NONE, (decree, error) -> answers.add(error));
        node.time.advance(200);
        return increment;
    }

    private static EntityPart part(int partition) {
        byte[] key = {0};
        while (Long.remainderUnsigned(PartitionHash.of(key), 2) != partition) {
            key[0]++;
        }
        return new EntityPart(
                partition, PartitionHash.of(key), List.of(new EntityGroup(List.of(Blob.of(key)), List.of())));
    }

    private void tick(long ms) {
        for (long passedMs = 0; passedMs < ms; passedMs += 50) {
            node.time.advance(50);
            watch.onTick(50);
        }
    }

    private static void runAll(Deque<Runnable> tasks) {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }
}

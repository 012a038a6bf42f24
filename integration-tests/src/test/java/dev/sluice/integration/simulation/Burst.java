package dev.sluice.integration.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.data.PartitionHash;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.rpc.DataRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.RpcClient;
import dev.sluice.meta.state.Partition;
import dev.sluice.wire.Blob;
import dev.sluice.wire.data.CasCheckType;
import dev.sluice.wire.data.CheckAndSetRequest;
import dev.sluice.wire.data.UpdateRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** A client that sends many values at once. By default, it repeats each write until it is acknowledged, after pauses like the Java client's. */
final class Burst {
    private static final HostPort SELF = new HostPort("10.0.9.9", 1);

    private final ThreeMachines three;
    private final RpcClient rpc;
    private final int timeoutMs;
    private final List<byte[]> keys = new ArrayList<>();
    private int lastName;
    private int acknowledged;
    private int failures;
    private boolean isAtomic;
    private boolean repeats = true;

    Burst(ThreeMachines three, int timeoutMs) {
        this.three = three;
        this.timeoutMs = timeoutMs;
        this.rpc = three.cluster.network().client(SELF, three.cluster.world().time()::execute, null);
    }

    void send(Collection<Partition> partitions, int valuesEach, int valueBytes) {
        Blob value = Blob.of(new byte[valueBytes]);
        for (Partition partition : partitions) {
            for (int sent = 0; sent < valuesEach; ) {
                byte[] key = StoredKey.of(("burst-" + lastName++).getBytes(UTF_8), new byte[0]);
                if (gpidOf(key).equals(partition.gpid())) {
                    keys.add(key);
                    put(key, value);
                    sent++;
                }
            }
        }
    }

    /** Like the writes of a gateway, atomic writes are replicated one batch at a time. */
    void setAtomic(boolean atomic) {
        isAtomic = atomic;
    }

    /** Sends each write only once, like Pegasus' Python client. */
    Burst once() {
        repeats = false;
        return this;
    }

    int acknowledged() {
        return acknowledged;
    }

    boolean isAcknowledged() {
        return acknowledged == keys.size();
    }

    int failures() {
        return failures;
    }

    void requireRows() {
        keys.forEach(key -> assertThat(
                        three.findServing(gpidOf(key)).orElseThrow().rows().get(key))
                .isNotNull());
    }

    private void put(byte[] key, Blob value) {
        HostPort primary = Objects.requireNonNull(
                three.cluster.state().requirePartition(gpidOf(key)).primary());
        RequestHeader header = RequestHeader.toPartition(gpidOf(key), timeoutMs, PartitionHash.ofStoredKey(key));
        CompletableFuture<?> answer = isAtomic
                ? rpc.call(
                        primary,
                        DataRpcs.CHECK_AND_SET,
                        header,
                        new CheckAndSetRequest()
                                .setHashKey(Blob.of(StoredKey.hashKey(key)))
                                .setCheckType(CasCheckType.CT_NO_CHECK)
                                .setSetValue(value))
                : rpc.call(
                        primary,
                        DataRpcs.PUT,
                        header,
                        new UpdateRequest().setKey(Blob.of(key)).setValue(value));
        var _ = answer.whenComplete((reply, failure) -> {
            if (reply != null) {
                acknowledged++;
            } else {
                failures++;
                if (repeats) {
                    three.cluster.world().time().schedule(three.chance.between(10, 500), () -> put(key, value));
                }
            }
        });
    }

    private Gpid gpidOf(byte[] key) {
        int partitions = three.cluster.state().partitionsOf(Scenario.APP_ID).size();
        return new Gpid(Scenario.APP_ID, (int) Long.remainderUnsigned(PartitionHash.ofStoredKey(key), partitions));
    }
}

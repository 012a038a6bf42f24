package dev.sluice.benchmarks.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.common.data.PartitionHash;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** Writes 20 values of 200 KB to each of 32 partitions at once. Three machines need 35 s to replicate them at 20 Mbit/s each. */
final class WriteBurst {
    static final String APP = "burst";
    static final int PARTITIONS = 32;
    static final int MEGABITS = 20;

    private static final int VALUES_EACH = 20;
    private static final int VALUE_BYTES = 200_000;
    private static final int TIMEOUT_MS = 120_000;

    private WriteBurst() {}

    /** Completes with the number of writes that have failed. */
    static CompletableFuture<Integer> start(SluiceClient client) {
        Table table = client.table(APP).withTimeoutMs(TIMEOUT_MS);
        byte[] value = new byte[VALUE_BYTES];
        new Random(1).nextBytes(value);
        CompletableFuture<Integer> failed = CompletableFuture.completedFuture(0);
        int[] sent = new int[PARTITIONS];
        for (int name = 0; Arrays.stream(sent).anyMatch(count -> count < VALUES_EACH); name++) {
            byte[] key = Integer.toString(name).getBytes(UTF_8);
            if (sent[PartitionHash.partitionIndex(PartitionHash.of(key), PARTITIONS)]++ < VALUES_EACH) {
                failed = table.put(key, new byte[0], value)
                        .handle((done, failure) -> failure == null ? 0 : 1)
                        .thenCombine(failed, Integer::sum);
            }
        }
        return failed;
    }
}

package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Collections;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A table.
 *
 * @param id starts at 1 and is never reused
 * @param type the app type given by the client; has no effect
 * @param partitionCount never changes
 * @param maxReplicaCount the target number of members per partition
 * @param envs per-app settings, by name
 * @param atomicIdempotent set by an operator; has no effect, since mutations always carry the resulting rows
 * @param createdSecond Unix time
 * @param droppedSecond Unix time; 0 while the app is available
 * @param expireSecond Unix time at which a dropped app is purged; 0 while the app is available
 * @param createdMs Unix time; 0 if the app was created before format version 8, or recovered from its replicas
 */
public record App(
        int id,
        String name,
        String type,
        AppStatus status,
        int partitionCount,
        int maxReplicaCount,
        SortedMap<String, String> envs,
        boolean stateful,
        boolean atomicIdempotent,
        long createdSecond,
        long droppedSecond,
        long expireSecond,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) long createdMs) {
    public App {
        envs = Collections.unmodifiableSortedMap(new TreeMap<>(envs));
    }

    public boolean isAvailable() {
        return status == AppStatus.AVAILABLE;
    }

    /** True if the app is dropped and its retention period is over. Without an agreed time no app expires. */
    public boolean hasExpired(OptionalLong agreedMs) {
        return !isAvailable() && agreedMs.isPresent() && expireSecond <= agreedMs.getAsLong() / 1000;
    }

    App dropped(long atSecond, long untilSecond) {
        return new App(
                id,
                name,
                type,
                AppStatus.DROPPED,
                partitionCount,
                maxReplicaCount,
                envs,
                stateful,
                atomicIdempotent,
                createdSecond,
                atSecond,
                untilSecond,
                createdMs);
    }

    App recalledAs(String newName) {
        return new App(
                id,
                newName,
                type,
                AppStatus.AVAILABLE,
                partitionCount,
                maxReplicaCount,
                envs,
                stateful,
                atomicIdempotent,
                createdSecond,
                0,
                0,
                createdMs);
    }

    App renamed(String newName) {
        return with(newName, maxReplicaCount, envs, atomicIdempotent);
    }

    App withEnvs(SortedMap<String, String> newEnvs) {
        return with(name, maxReplicaCount, newEnvs, atomicIdempotent);
    }

    App withMaxReplicaCount(int count) {
        return with(name, count, envs, atomicIdempotent);
    }

    App withAtomicIdempotent(boolean wanted) {
        return with(name, maxReplicaCount, envs, wanted);
    }

    private App with(
            String newName, int newMaxReplicaCount, SortedMap<String, String> newEnvs, boolean newAtomicIdempotent) {
        return new App(
                id,
                newName,
                type,
                status,
                partitionCount,
                newMaxReplicaCount,
                newEnvs,
                stateful,
                newAtomicIdempotent,
                createdSecond,
                droppedSecond,
                expireSecond,
                createdMs);
    }
}

package dev.sluice.meta.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sluice.bulkload.load.LoadPlan;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.load.app.AppPhase;
import dev.sluice.bulkload.load.app.Hold;
import dev.sluice.bulkload.load.app.LiveRowCount;
import dev.sluice.bulkload.load.app.PartitionLoad;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The contribution of loads to the state digest: one hash per load, and one per partition of each load. */
final class LoadDigest {
    private LoadDigest() {}

    /** A load without its partitions. */
    private record Head(
            LoadPlan plan,
            AppPhase phase,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            Hold hold,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            LiveRowCount liveRows) {}

    /** The change in the digest. Objects shared by both loads are not hashed. */
    @SuppressWarnings("ReferenceEquality") // an equal but distinct object only costs extra hashing
    static long difference(@Nullable AppLoad before, @Nullable AppLoad after) {
        if (before == after) {
            return 0;
        }
        return sum(after, before) - sum(before, after);
    }

    private static long sum(@Nullable AppLoad load, @Nullable AppLoad other) {
        if (load == null) {
            return 0;
        }
        Head head = new Head(load.plan(), load.phase(), load.hold(), load.liveRows());
        long sum = other != null && head.equals(new Head(other.plan(), other.phase(), other.hold(), other.liveRows()))
                ? 0
                : EntityHash.of("load", head);
        List<PartitionLoad> known = other == null ? List.of() : other.partitions();
        for (int index = 0; index < load.partitions().size(); index++) {
            PartitionLoad partition = load.partitions().get(index);
            if (index >= known.size() || !isSame(partition, known.get(index))) {
                sum += EntityHash.of("load " + load.plan().appId() + "." + index, partition);
            }
        }
        return sum;
    }

    @SuppressWarnings("ReferenceEquality") // an equal but distinct object only costs two hashes
    private static boolean isSame(PartitionLoad one, PartitionLoad other) {
        return one == other;
    }
}

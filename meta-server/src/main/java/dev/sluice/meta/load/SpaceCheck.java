package dev.sluice.meta.load;

import dev.sluice.bulkload.load.LoadError;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.load.app.ManifestPin;
import dev.sluice.bulkload.transfer.DownloadOptions;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each disk has enough space before a load downloads anything. Otherwise the load could wait for space forever.
 *
 * <p>This is only a preflight check. It ignores concurrent loads and client writes, and each replica checks again.
 */
final class SpaceCheck {
    /** The disk space that replica servers keep free. */
    private static final long RESERVE_BYTES = DownloadOptions.DEFAULTS.reserveBytes();

    private SpaceCheck() {}

    /** The disk space that a load needs on one disk. */
    private record Need(String disk, long bytes, int partitions, long freeBytes) {
        boolean isMet() {
            // The sizes come from the source and may be huge, so avoid an addition that could overflow.
            return bytes == 0 || freeBytes - RESERVE_BYTES >= bytes;
        }

        long missing() {
            return bytes - freeBytes;
        }

        LoadError error() {
            return new LoadError(
                    ErrorCode.ERR_DISK_INSUFFICIENT,
                    disk + ": " + bytes + " bytes needed for " + partitions + " of its partitions and " + RESERVE_BYTES
                            + " as a reserve, but only " + freeBytes
                            + " bytes are free: free up disk space, or use a smaller"
                            + " file set");
        }
    }

    /**
     * The largest shortage, if any. Dead nodes and nodes that have not reported their free space are skipped.
     *
     * @param pins by partition index
     */
    static Optional<LoadError> findShortage(AppLoad load, List<ManifestPin> pins, ReplicaServerAccess nodes) {
        Map<String, Need> needs = new TreeMap<>();
        for (int index = 0; index < Math.min(pins.size(), load.partitions().size()); index++) {
            long bytes = pins.get(index).bytes();
            for (HostPort member : load.partitions().get(index).members()) {
                Optional<ReplicaDisk> disk =
                        nodes.findDisk(member, new Gpid(load.plan().appId(), index));
                if (nodes.isLive(member) && disk.isPresent()) {
                    needs.compute(
                            disk.get().nameOn(member),
                            (name, before) ->
                                    addNeed(name, before, bytes, disk.get().freeBytes()));
                }
            }
        }
        return needs.values().stream()
                .filter(need -> !need.isMet())
                .max(Comparator.comparingLong(Need::missing))
                .map(Need::error);
    }

    private static Need addNeed(String disk, @Nullable Need before, long bytes, long freeBytes) {
        return before == null
                ? new Need(disk, bytes, 1, freeBytes)
                : new Need(disk, saturatedSum(before.bytes, bytes), before.partitions + 1, freeBytes);
    }

    private static long saturatedSum(long a, long b) {
        long sum = a + b;
        return sum < 0 ? Long.MAX_VALUE : sum;
    }
}

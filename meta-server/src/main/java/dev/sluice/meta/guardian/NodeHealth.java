package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The leader's verdict on the disks and the process of one replica server.
 *
 * @param waitsMs for each replica on a disk that has stalled recently, the longest wait of a write or a read
 * @param isWhollyBarred whether the server, or each of its disks, is barred
 * @param reachesNobody whether it has just failed to reach all its peers, so that its complaints about them mean nothing
 * @param isExamined whether the probes have found its disks and links working, or have run long enough for a verdict
 */
public record NodeHealth(
        List<Sickness> sicknesses,
        Map<Gpid, Long> waitsMs,
        boolean isWhollyBarred,
        boolean reachesNobody,
        BadLinks links,
        boolean isExamined) {
    public static final NodeHealth FINE = new NodeHealth(List.of(), Map.of(), false, false, BadLinks.NONE, true);

    /** For a server that has not sent its measurements yet. */
    public static final NodeHealth UNKNOWN = new NodeHealth(List.of(), Map.of(), false, false, BadLinks.NONE, false);

    boolean isHung(Gpid gpid) {
        return hasHungDisk(gpid) || isUnreachable();
    }

    boolean hasHungDisk(Gpid gpid) {
        return any(gpid, sickness -> sickness.condition() == Sickness.Condition.HUNG);
    }

    boolean isUnreachable() {
        return sicknesses.stream().anyMatch(sickness -> sickness.condition() == Sickness.Condition.UNREACHABLE);
    }

    boolean isEvicted(Gpid gpid) {
        return any(gpid, sickness -> sickness.condition() == Sickness.Condition.EVICTED);
    }

    boolean isOverdue(Gpid gpid) {
        return any(gpid, Sickness::isOverdue);
    }

    /** True if the server should not join the partition. A server with another disk may join those that it has no replica of. */
    boolean isBarred(Gpid gpid) {
        return isWhollyBarred || any(gpid, Sickness::isBarred);
    }

    long waitMs(Gpid gpid) {
        return waitsMs.getOrDefault(gpid, 0L);
    }

    /** The paths of the barred directories; an empty path stands for the whole server. */
    public List<String> barred() {
        return sicknesses.stream()
                .filter(Sickness::isBarred)
                .map(Sickness::directory)
                .toList();
    }

    private boolean any(Gpid gpid, Predicate<Sickness> test) {
        return !sicknesses.isEmpty()
                && sicknesses.stream().anyMatch(sickness -> sickness.affects(gpid) && test.test(sickness));
    }
}

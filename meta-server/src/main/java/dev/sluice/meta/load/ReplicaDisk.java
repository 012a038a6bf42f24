package dev.sluice.meta.load;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.wire.internal.DiskReport;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The disk to which a replica downloads a load.
 *
 * @param directories the data directories on that disk; empty for a node that reports only its total
 */
public record ReplicaDisk(String directories, long freeBytes) {
    /** Finds the disk among a node's reports; empty if they list no replicas. A replica that is not listed yet gets the emptiest disk. */
    public static Optional<ReplicaDisk> find(List<DiskReport> disks, Gpid gpid) {
        List<DiskReport> usable =
                disks.stream().filter(DiskReport::isSetPartitions).toList();
        return usable.stream()
                .filter(disk -> disk.getPartitions().contains(gpid.toString()))
                .findFirst()
                .or(() -> usable.stream().max(Comparator.comparingLong(DiskReport::getAvailableBytes)))
                .map(found -> of(
                        usable.stream().filter(disk -> shareSpace(disk, found)).toList()));
    }

    /** Directories with separate quotas have the same device, but differ in their sizes. */
    private static boolean shareSpace(DiskReport one, DiskReport other) {
        return one.getDevice() == other.getDevice()
                && one.getCapacityBytes() == other.getCapacityBytes()
                && Math.abs(one.getAvailableBytes() - other.getAvailableBytes()) <= one.getCapacityBytes() / 20;
    }

    private static ReplicaDisk of(List<DiskReport> sharing) {
        return new ReplicaDisk(
                sharing.stream().map(DiskReport::getPath).collect(Collectors.joining(",")),
                sharing.stream().mapToLong(DiskReport::getAvailableBytes).max().orElseThrow());
    }

    /** Names the disk for operators. */
    String nameOn(HostPort node) {
        return directories.isEmpty() ? node.toString() : node + " " + directories;
    }
}

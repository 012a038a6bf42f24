package dev.sluice.meta.load;

import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.bulkload.load.app.ManifestPin;
import dev.sluice.bulkload.load.app.PartitionLoad;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Formats the result of a dry run: how much data a load would download to each disk. */
final class DryRunReport {
    /** The rate assumed for the time estimate, since a node's real rate is unknown until it downloads. */
    private static final long EXAMPLE_BYTES_PER_SECOND = 100_000_000;

    private DryRunReport() {}

    /**
     * One line for the file set, one for each disk, and one for each partition that could not be staged now.
     *
     * @param pins by partition index
     */
    static String describe(AppLoad load, List<ManifestPin> pins, ReplicaServerAccess nodes) {
        long bytes = 0;
        long files = 0;
        Map<String, long[]> byDisk = new TreeMap<>();
        Map<String, Long> freeBytes = new TreeMap<>();
        StringBuilder waits = new StringBuilder();
        for (int index = 0; index < pins.size(); index++) {
            ManifestPin pin = pins.get(index);
            PartitionLoad partition = load.partitions().get(index);
            bytes += pin.bytes();
            files += pin.files();
            for (HostPort member : partition.members()) {
                Optional<ReplicaDisk> disk =
                        nodes.findDisk(member, new Gpid(load.plan().appId(), index));
                String name = disk.map(found -> found.nameOn(member)).orElse(member.toString());
                disk.ifPresent(found -> freeBytes.put(name, found.freeBytes()));
                long[] sum = byDisk.computeIfAbsent(name, any -> new long[2]);
                sum[0] += pin.bytes();
                sum[1]++;
            }
            int needed = load.plan().minReplicaCount();
            long live = partition.members().stream().filter(nodes::isLive).count();
            if (live < needed) {
                waits.append("\n  partition ")
                        .append(load.plan().appId())
                        .append('.')
                        .append(index);
                waits.append(" would wait: it has ").append(live).append(" live replicas, expected at least ");
                waits.append(needed);
            }
        }
        StringBuilder text = new StringBuilder("the load can start: ");
        text.append(files).append(" files, ").append(bytes).append(" bytes in ").append(pins.size());
        text.append(" partitions; each node would fetch:");
        byDisk.forEach((name, sum) -> {
            Long free = freeBytes.get(name);
            text.append("\n  ")
                    .append(name)
                    .append(": ")
                    .append(sum[0])
                    .append(" bytes for ")
                    .append(sum[1]);
            text.append(" replicas, ");
            text.append(free != null ? free + " bytes are free" : "free space unknown");
            text.append(String.format(Locale.ROOT, "; %.1f s at 100 MB/s", (double) sum[0] / EXAMPLE_BYTES_PER_SECOND));
        });
        return text.append(waits).toString();
    }
}

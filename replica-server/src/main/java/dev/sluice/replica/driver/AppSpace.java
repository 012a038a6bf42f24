package dev.sluice.replica.driver;

import dev.sluice.replica.replication.RoleName;
import dev.sluice.wire.internal.AppSize;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the disk space of each app on this server, and knows which apps the meta leader has found over their quota. Thread-safe. */
public final class AppSpace {
    private static final Logger LOG = LoggerFactory.getLogger(AppSpace.class);

    private final Map<Path, Map<Integer, AppSize>> byDisk = new ConcurrentHashMap<>();
    private volatile Set<Integer> overQuota = Set.of();

    /** Measures those replicas that are in the data directory. Blocks. */
    public void measure(Path disk, Collection<Replica> replicas) {
        Map<Integer, AppSize> sizes = new HashMap<>();
        for (Replica replica : replicas) {
            if (replica.path().startsWith(disk)) {
                try {
                    AppSize size = sizeOf(replica.path());
                    boolean isMember =
                            replica.view().isPrimary() || replica.view().role() == RoleName.SECONDARY;
                    sizes.merge(replica.gpid().appId(), isMember ? size : size.setQuotaBytes(0), AppSpace::sum);
                } catch (UncheckedIOException e) {
                    // The disk's own check reports a failure.
                    LOG.debug("{}: cannot measure the replica", replica.gpid(), e);
                }
            }
        }
        byDisk.put(disk, sizes);
    }

    /** The last measurements, by app id. */
    public Map<Integer, AppSize> sizes() {
        Map<Integer, AppSize> sizes = new HashMap<>();
        byDisk.values().forEach(ofDisk -> ofDisk.forEach((appId, size) -> sizes.merge(appId, size, AppSpace::sum)));
        return sizes;
    }

    public void setOverQuota(List<Integer> appIds) {
        overQuota = Set.copyOf(appIds);
    }

    public boolean isOverQuota(int appId) {
        return overQuota.contains(appId);
    }

    /** Counts a file with several hard links once. Blocks. */
    static AppSize sizeOf(Path replica) {
        Path loads = replica.resolve("load");
        Map<Object, Long> all = new HashMap<>();
        Map<Object, Long> tables = new HashMap<>();
        try {
            Files.walkFileTree(replica, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    Object inode = Objects.requireNonNullElse(attributes.fileKey(), file);
                    all.put(inode, attributes.size());
                    if (file.toString().endsWith(".sst") && !file.startsWith(loads)) {
                        tables.put(inode, attributes.size());
                    }
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                    return failure instanceof NoSuchFileException
                            ? FileVisitResult.CONTINUE
                            : super.visitFileFailed(file, failure);
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new AppSize(
                all.values().stream().reduce(0L, Long::sum),
                tables.values().stream().reduce(0L, Long::sum));
    }

    private static AppSize sum(AppSize one, AppSize other) {
        return new AppSize(one.getDiskBytes() + other.getDiskBytes(), one.getQuotaBytes() + other.getQuotaBytes());
    }
}

package dev.sluice.replica.disk;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * How many replicas fit under the process's limit of open files. A replica keeps its log and some files of its engine open, and
 * up to a number of tables; a share of the limit is left to compactions, loads and connections, which would fail without a file and
 * take replicas with them that work.
 */
public final class OpenFiles {
    /** A log, and of RocksDB its lock, manifest, information log, write-ahead log and four times the directory. */
    private static final int FILES_BESIDE_TABLES = 9;

    private static final int TABLES_MIN = 10;
    /** RocksDB takes so many off for itself. */
    private static final int ENGINE_RESERVE = 10;

    private final long limit;
    private final LongSupplier open;

    /**
     * @param limit {@link Long#MAX_VALUE} for none
     * @param open how many are open now, by whomever in the process
     */
    public OpenFiles(long limit, LongSupplier open) {
        this.limit = limit;
        this.open = open;
    }

    /** Those of this process. */
    public static OpenFiles ofProcess() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? new OpenFiles(system.getMaxFileDescriptorCount(), system::getOpenFileDescriptorCount)
                : unlimited();
    }

    public static OpenFiles unlimited() {
        return new OpenFiles(Long.MAX_VALUE, () -> 0);
    }

    /** True if the failure says that no file descriptor was left, which tells nothing about the file. */
    public static boolean isExhaustion(Exception failure) {
        return String.valueOf(failure.getMessage()).contains("Too many open files");
    }

    /** For RocksDB's option {@code max_open_files} of each replica; -1: no limit. */
    public int engineFilesMax() {
        return limit == Long.MAX_VALUE ? -1 : Math.toIntExact(tables() + ENGINE_RESERVE);
    }

    /** So many replicas fit. */
    public long replicasMax() {
        return (limit - reserve()) / (FILES_BESIDE_TABLES + tables());
    }

    /** Why a node that has, or is making, so many replicas takes no other one; null if it does. */
    public @Nullable String refusal(long replicas) {
        long now = open.getAsLong();
        if (replicas < replicasMax() && now + FILES_BESIDE_TABLES + tables() <= limit - reserve()) {
            return null;
        }
        return "this process may have " + limit + " files open (ulimit -n) and has " + now + ": enough for "
                + replicasMax() + " replicas, and it has " + replicas
                + "; raise the limit and start it again, or add servers";
    }

    /** Throws unless an engine beside those of the replicas fits. It leaves twice the reserve, because replicas open more tables later. */
    public void requireSpareEngine() throws IOException {
        long now = open.getAsLong();
        if (now + FILES_BESIDE_TABLES + tables() > limit - 2 * reserve()) {
            throw new IOException("this process has " + now + " of " + limit
                    + " allowed files open (ulimit -n): raise the limit and restart the server, or keep fewer epochs");
        }
    }

    @Override
    public String toString() {
        return limit + " files may be open: " + replicasMax() + " replicas fit";
    }

    /**
     * Half of a higher limit, about, is for more replicas and half for more tables of each: one that is closed has to be opened for
     * the next read.
     */
    private long tables() {
        return Math.max(TABLES_MIN, (long) Math.sqrt((double) limit) / 3);
    }

    private long reserve() {
        return limit / 8;
    }
}

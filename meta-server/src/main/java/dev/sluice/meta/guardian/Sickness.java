package dev.sluice.meta.guardian;

import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import java.util.Locale;
import java.util.Set;

/**
 * A data directory or a whole replica server that is not healthy.
 *
 * @param directory the path; empty for the whole server
 * @param isBarred whether its replicas may not join partitions
 * @param isOverdue whether its replicas leave their partitions without waiting for replacements
 * @param replicas the partitions that have a replica in the directory
 * @param evidence the measurements, for operators
 */
public record Sickness(
        HostPort node,
        String directory,
        Condition condition,
        boolean isBarred,
        boolean isOverdue,
        Set<Gpid> replicas,
        String evidence) {
    /** What is wrong. */
    public enum Condition {
        /** A write or a read has not returned for seconds. */
        HUNG,
        /** Its links to other servers are broken, or lose too much. Its replicas leave the partitions that can spare them. */
        UNREACHABLE,
        /** Much slower than the other servers, so its replicas leave their partitions. */
        EVICTED,
        /** Much slower than the other servers, but evicting it might do harm. */
        SLOW,
        /** It returns I/O errors. Its replicas give up their roles by themselves. */
        FAILING,
        /** It was hung, unreachable or evicted, and has not been fast for long enough. */
        RECOVERING;

        /** The name that operators see. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    boolean affects(Gpid gpid) {
        return directory.isEmpty() || replicas.contains(gpid);
    }

    /** The server and the directory. */
    public String subject() {
        return directory.isEmpty() ? node.toString() : node + " " + directory;
    }
}

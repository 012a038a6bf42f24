package dev.sluice.client;

import dev.sluice.wire.bulkload.LoadMode;

/**
 * The parameters of a bulk load. The file set is read from {@code <root of the provider>/<rootPath>/<clusterName>/<app>}.
 *
 * @param provider the name of a {@code [block_service.<name>]} section in the cluster's configuration
 * @param mode MERGE (loaded rows win), BEHIND (existing rows win) or REPLACE (loaded rows replace all existing rows)
 * @param priority from -9 to 9; loads with a higher priority get a node's download slots first
 */
public record LoadSource(
        String app, String clusterName, String provider, String rootPath, LoadMode mode, int priority) {
    /** Creates a load with priority 0. */
    public LoadSource(String app, String clusterName, String provider, String rootPath, LoadMode mode) {
        this(app, clusterName, provider, rootPath, mode, 0);
    }

    /** Creates a load whose rows overwrite existing rows with the same key. */
    public static LoadSource merge(String app, String clusterName, String provider, String rootPath) {
        return new LoadSource(app, clusterName, provider, rootPath, LoadMode.MERGE);
    }

    /** Returns a copy with the given priority. */
    public LoadSource withPriority(int another) {
        return new LoadSource(app, clusterName, provider, rootPath, mode, another);
    }
}

package dev.sluice.bulkload.fileset;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The app settings stored in a checkpoint's description, from which a restore recreates the app.
 *
 * @param epoch epoch of the checkpoint
 * @param maxReplicaCount the app's replication factor
 * @param envs the app's envs
 */
public record SavedApp(long epoch, int maxReplicaCount, SortedMap<String, String> envs) {
    /** The parser's limit, which is above what any app can have. */
    static final int ENVS_MAX = 10_000;

    public SavedApp {
        envs = Collections.unmodifiableSortedMap(new TreeMap<>(envs));
    }
}

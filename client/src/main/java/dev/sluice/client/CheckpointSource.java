package dev.sluice.client;

/**
 * Identifies a checkpoint to restore.
 *
 * @param directory the checkpoint directory, or that of a single file set: a URI such as {@code s3://bucket/path}, or an absolute path
 * @param epoch the checkpoint's epoch; 0 for the newest
 * @param savedApp the name of the checkpointed app; may be empty if the directory holds checkpoints of only one app
 * @param replicaCount the new app's replicas per partition; 0 for the original app's count
 */
public record CheckpointSource(String directory, long epoch, String savedApp, int replicaCount) {
    /** Selects the newest checkpoint in a directory that holds checkpoints of only one app. */
    public static CheckpointSource newest(String directory) {
        return new CheckpointSource(directory, 0, "", 0);
    }

    /** Returns a copy that selects the checkpoint with the given epoch. */
    public CheckpointSource at(long wanted) {
        return new CheckpointSource(directory, wanted, savedApp, replicaCount);
    }
}

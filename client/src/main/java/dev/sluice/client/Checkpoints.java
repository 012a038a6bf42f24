package dev.sluice.client;

import dev.sluice.wire.admin.AddBackupPolicyRequest;
import dev.sluice.wire.admin.BackupPolicies;
import dev.sluice.wire.admin.ModifyBackupPolicyRequest;
import java.util.List;
import java.util.Optional;

/**
 * Blocking client for app checkpoints (backups), their schedules and restores. Each method waits for the method of the same name in {@link
 * AsyncCheckpoints}, which documents the error codes, and throws {@link ClientException} on failure.
 *
 * <p>Thread-safe. Like {@link AdminClient}, it must not be called from a callback of one of the client's futures.
 */
public final class Checkpoints {
    private final AsyncCheckpoints async;

    Checkpoints(AsyncCheckpoints async) {
        this.async = async;
    }

    /**
     * Starts a checkpoint that writes all rows of an app as a file set to {@code <directory>/<epoch>/<app>}, reusing the files of the
     * newest checkpoint in the directory. Returns the epoch once the checkpoint has started.
     *
     * @param directory a URI such as {@code s3://bucket/path}, or an absolute path
     */
    public long start(String app, String directory) {
        return ClientException.await(async.start(app, directory));
    }

    /** Like {@link #start}, but writes a full checkpoint that reuses no files. */
    public long startFull(String app, String directory) {
        return ClientException.await(async.startFull(app, directory));
    }

    /** Returns the status of the app's latest checkpoint; empty if there is no checkpoint or no such app. */
    public Optional<CheckpointStatus> query(String app) {
        return ClientException.await(async.query(app));
    }

    /** Lists an app's checkpoints in the directories that the cluster wrote them to, newest first. */
    public List<StoredCheckpoint> list(String app) {
        return ClientException.await(async.list(app));
    }

    /** Lists the checkpoints in any directory that the servers can access. An empty app name selects all apps. */
    public List<StoredCheckpoint> list(String app, String directory) {
        return ClientException.await(async.list(app, directory));
    }

    /** Cancels the checkpoint in progress and deletes its partial output. */
    public void cancel(String app) {
        ClientException.await(async.cancel(app));
    }

    /** Deletes a checkpoint that this cluster wrote. Fails if it is the newest intact one or an app is being restored from it. */
    public void delete(String app, long epoch) {
        ClientException.await(async.delete(app, epoch));
    }

    /** Pauses the checkpoint in progress. */
    public void pause(String app) {
        ClientException.await(async.pause(app));
    }

    /** Resumes a paused checkpoint. */
    public void resume(String app) {
        ClientException.await(async.resume(app));
    }

    /** Creates or updates an app's checkpoint schedule, including its retention. */
    public void setSchedule(String app, ScheduleChange change) {
        ClientException.await(async.setSchedule(app, change));
    }

    /** Returns the checkpoint schedule of an app, or of all apps if the name is empty. */
    public List<CheckpointSchedule> schedules(String app) {
        return ClientException.await(async.schedules(app));
    }

    /** Removes an app's schedule, which stops both automatic checkpoints and their automatic deletion. */
    public void removeSchedule(String app) {
        ClientException.await(async.removeSchedule(app));
    }

    /** Adds a Pegasus backup policy, which gives several apps the same checkpoint schedule. */
    public void addPolicy(AddBackupPolicyRequest policy) {
        ClientException.await(async.addPolicy(policy));
    }

    /** Changes the schedules of a backup policy. */
    public void modifyPolicy(ModifyBackupPolicyRequest change) {
        ClientException.await(async.modifyPolicy(change));
    }

    /** Returns the named backup policies, or all if the list is empty, each with up to {@code checkpointsMax} of its newest checkpoints. */
    public BackupPolicies policies(List<String> names, int checkpointsMax) {
        return ClientException.await(async.policies(names, checkpointsMax));
    }

    /**
     * Restores a checkpoint into a new app. Returns the app id once the load of its rows has started.
     *
     * @param newApp the name of the new app; empty for the original name
     */
    public int restore(String newApp, CheckpointSource source) {
        return ClientException.await(async.restore(newApp, source));
    }
}

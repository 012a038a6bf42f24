package dev.sluice.client;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.common.rpc.Rpc;
import dev.sluice.common.rpc.Wire;
import dev.sluice.wire.admin.AddBackupPolicyRequest;
import dev.sluice.wire.admin.BackupChangeResponse;
import dev.sluice.wire.admin.BackupItem;
import dev.sluice.wire.admin.BackupPolicies;
import dev.sluice.wire.admin.CancelBackupAppRequest;
import dev.sluice.wire.admin.CancelBackupAppResponse;
import dev.sluice.wire.admin.CreateAppResponse;
import dev.sluice.wire.admin.DeleteBackupRequest;
import dev.sluice.wire.admin.ListBackupsRequest;
import dev.sluice.wire.admin.ListBackupsResponse;
import dev.sluice.wire.admin.ModifyBackupPolicyRequest;
import dev.sluice.wire.admin.PauseBackupAppRequest;
import dev.sluice.wire.admin.QueryBackupPolicyRequest;
import dev.sluice.wire.admin.QueryBackupSchedulesRequest;
import dev.sluice.wire.admin.QueryBackupSchedulesResponse;
import dev.sluice.wire.admin.QueryBackupStatusRequest;
import dev.sluice.wire.admin.QueryBackupStatusResponse;
import dev.sluice.wire.admin.RemoveBackupScheduleRequest;
import dev.sluice.wire.admin.StartBackupAppRequest;
import dev.sluice.wire.admin.StartBackupAppResponse;
import dev.sluice.wire.admin.StartRestoreRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.thrift.TBase;

/**
 * Checkpoints of apps, and apps that are restored from them, without waiting. Everything that {@link AsyncAdminClient} says of
 * deadlines, failures and threads is true here; {@link Checkpoints} is the same for those who want to wait for each answer.
 * {@link #start}, {@link #cancel} and {@link #restore} are sent once.
 */
public final class AsyncCheckpoints {
    private final AdminCalls calls;

    AsyncCheckpoints(AdminCalls calls) {
        this.calls = calls;
    }

    /**
     * Makes a file set of all rows of an app, {@code <directory>/<epoch>/<app>}; completes with the epoch when that has begun:
     * {@link #query} says how it stands. What the newest checkpoint in that directory has is taken over from there.
     *
     * <p>Fails with {@code ERR_INVALID_STATE} if there is no such app, it is loading, or a checkpoint of it is being written; with
     * {@code ERR_INVALID_PARAMETERS} if no {@code [block_service.<name>]} section of the servers leads to the directory; with
     * {@code ERR_FS_INTERNAL} if its store does not answer.
     *
     * @param directory a URI such as {@code s3://bucket/path}, or an absolute path
     */
    public CompletableFuture<Long> start(String app, String directory) {
        return sendStart(app, directory, false).thenApply(StartBackupAppResponse::getBackupId);
    }

    /** The same, but all rows are written, whatever the directory has. */
    public CompletableFuture<Long> startFull(String app, String directory) {
        return sendStart(app, directory, true).thenApply(StartBackupAppResponse::getBackupId);
    }

    CompletableFuture<StartBackupAppResponse> sendStart(String app, String directory, boolean isFull) {
        StartBackupAppRequest request =
                new StartBackupAppRequest().setAppName(app).setPlace(directory);
        return calls.callOnce(
                "checkpoint of app '" + app + "'",
                AdminRpcs.START_BACKUP_APP,
                isFull ? request.setFull(true) : request,
                StartBackupAppResponse::getErr,
                StartBackupAppResponse::getHintMessage);
    }

    /** The last checkpoint of an app; empty if there was none, or no such app. One that failed is an answer, too. */
    public CompletableFuture<Optional<CheckpointStatus>> query(String app) {
        return query(app, new QueryBackupStatusRequest().setAppName(app))
                .thenApply(item -> item.map(CheckpointStatus::of));
    }

    /** @param app the name for error messages; the request may name the app by its id */
    CompletableFuture<Optional<BackupItem>> query(String app, QueryBackupStatusRequest request) {
        String what = "query checkpoint of app '" + app + "'";
        return calls.metas()
                .call(what, AdminRpcs.QUERY_BACKUP_STATUS, request, QueryBackupStatusResponse::getErr)
                .thenApply(reply -> {
                    if (Wire.error(reply.getErr()) == ErrorCode.ERR_INVALID_PARAMETERS) {
                        return Optional.empty();
                    }
                    AdminCalls.expectOk(what, reply.getErr(), reply.getHintMessage());
                    return reply.getBackupItems() == null
                            ? Optional.empty()
                            : reply.getBackupItems().stream().findFirst();
                });
    }

    /**
     * The checkpoints of an app that lie where the cluster has saved it, the newest first. One that is not good is named with the
     * reason.
     *
     * <p>Fails with {@code ERR_APP_NOT_EXIST} if there is no such app.
     */
    public CompletableFuture<List<StoredCheckpoint>> list(String app) {
        return list(app, "");
    }

    /**
     * The same of any directory that the servers reach.
     *
     * @param app empty: of all apps
     * @param directory a URI such as {@code s3://bucket/path}, or an absolute path
     */
    public CompletableFuture<List<StoredCheckpoint>> list(String app, String directory) {
        return list(new ListBackupsRequest().setAppName(app).setPlace(directory), List.of());
    }

    private CompletableFuture<List<StoredCheckpoint>> list(ListBackupsRequest request, List<StoredCheckpoint> before) {
        return calls.call(
                        "list checkpoints",
                        AdminRpcs.LIST_BACKUPS,
                        request,
                        ListBackupsResponse::getErr,
                        ListBackupsResponse::getHintMessage)
                .thenCompose(reply -> {
                    List<StoredCheckpoint> found = Stream.concat(
                                    before.stream(), reply.getBackups().stream().map(StoredCheckpoint::of))
                            .toList();
                    return reply.getNext() == 0
                            ? CompletableFuture.completedFuture(found)
                            : list(request.deepCopy().setBeforeEpoch(reply.getNext()), found);
                });
    }

    /**
     * Ends a checkpoint that is being written, and deletes what there is of it.
     *
     * <p>Fails with {@code ERR_INACTIVE_STATE} if there is none.
     */
    public CompletableFuture<Void> cancel(String app) {
        return calls.callOnce(
                        "cancel checkpoint of app '" + app + "'",
                        AdminRpcs.CANCEL_BACKUP_APP,
                        new CancelBackupAppRequest().setAppName(app),
                        CancelBackupAppResponse::getErr,
                        CancelBackupAppResponse::getHintMessage)
                .thenAccept(reply -> {});
    }

    /**
     * Lets a checkpoint that is being written stand still. The partitions that are written stay; those on their way begin anew behind
     * the pause.
     *
     * <p>Fails with {@code ERR_INACTIVE_STATE} if there is none.
     */
    public CompletableFuture<Void> pause(String app) {
        return change(
                "pause checkpoint of app '" + app + "'",
                AdminRpcs.PAUSE_BACKUP_APP,
                new PauseBackupAppRequest().setAppName(app));
    }

    /** Goes on with a checkpoint that was paused. Fails as {@link #pause} does. */
    public CompletableFuture<Void> resume(String app) {
        return change(
                "resume checkpoint of app '" + app + "'",
                AdminRpcs.PAUSE_BACKUP_APP,
                new PauseBackupAppRequest().setAppName(app).setGoesOn(true));
    }

    /**
     * Has checkpoints of an app written by themselves from here on, or changes when and for how long.
     *
     * <p>Fails with {@code ERR_APP_NOT_EXIST} if there is no such app; with {@code ERR_INVALID_PARAMETERS} for what cannot be; and as
     * {@link #start} does for its directory.
     */
    public CompletableFuture<Void> setSchedule(String app, ScheduleChange change) {
        return change("schedule of app '" + app + "'", AdminRpcs.SET_BACKUP_SCHEDULE, change.of(app));
    }

    /** The schedules that there are; of one app, or with an empty name of all. Fails with {@code ERR_APP_NOT_EXIST} if there is none. */
    public CompletableFuture<List<CheckpointSchedule>> schedules(String app) {
        return calls.call(
                        "query schedules of checkpoints",
                        AdminRpcs.QUERY_BACKUP_SCHEDULES,
                        new QueryBackupSchedulesRequest().setAppName(app),
                        QueryBackupSchedulesResponse::getErr,
                        QueryBackupSchedulesResponse::getHintMessage)
                .thenApply(reply -> reply.getSchedules().stream()
                        .map(CheckpointSchedule::of)
                        .toList());
    }

    /**
     * Writes no more checkpoints of an app by itself, and deletes none.
     *
     * <p>Fails with {@code ERR_INACTIVE_STATE} if it has no schedule.
     */
    public CompletableFuture<Void> removeSchedule(String app) {
        return change(
                "remove schedule of app '" + app + "'",
                AdminRpcs.REMOVE_BACKUP_SCHEDULE,
                new RemoveBackupScheduleRequest().setAppName(app));
    }

    /**
     * Deletes a checkpoint that the cluster has made; completes when nobody can restore it any more. Its files go soon after.
     *
     * <p>Fails with {@code ERR_OBJECT_NOT_FOUND} if the cluster remembers none of that epoch; with {@code ERR_INVALID_STATE} if it is the
     * newest good one, or an app is being filled from it.
     */
    public CompletableFuture<Void> delete(String app, long epoch) {
        return change(
                "delete checkpoint " + epoch + " of app '" + app + "'",
                AdminRpcs.DELETE_BACKUP,
                new DeleteBackupRequest().setAppName(app).setEpoch(epoch));
    }

    /**
     * Has checkpoints of several apps written at the same times, as Pegasus' backup policies do. {@link #schedules} shows each app.
     *
     * <p>Fails with {@code ERR_INVALID_PARAMETERS} and the reason for what a schedule cannot be.
     */
    public CompletableFuture<Void> addPolicy(AddBackupPolicyRequest policy) {
        return change("add backup policy '" + policy.getPolicyName() + "'", AdminRpcs.ADD_BACKUP_POLICY, policy);
    }

    /** Changes the schedules of a policy. Fails as {@link #addPolicy} does. */
    public CompletableFuture<Void> modifyPolicy(ModifyBackupPolicyRequest change) {
        return change("modify backup policy '" + change.getPolicyName() + "'", AdminRpcs.MODIFY_BACKUP_POLICY, change);
    }

    /**
     * The policies of these names, or all if there are none, each with so many of the newest checkpoints.
     *
     * <p>Fails with {@code ERR_INVALID_PARAMETERS} if there is no such policy.
     */
    public CompletableFuture<BackupPolicies> policies(List<String> names, int checkpointsMax) {
        return calls.call(
                "query backup policies",
                AdminRpcs.QUERY_BACKUP_POLICY,
                new QueryBackupPolicyRequest(names, checkpointsMax),
                BackupPolicies::getErr,
                BackupPolicies::getHintMsg);
    }

    /** Asks for what is done once it is answered. */
    private <Q extends TBase<?, ?>> CompletableFuture<Void> change(
            String what, Rpc<Q, BackupChangeResponse> code, Q request) {
        return calls.callOnce(what, code, request, BackupChangeResponse::getErr, BackupChangeResponse::getHintMessage)
                .thenAccept(reply -> {});
    }

    /**
     * Makes a new app of a checkpoint; completes with its id when the load of its rows has begun: {@link
     * AsyncAdminClient#queryBulkLoad} says how it stands. Clients are refused until it has succeeded.
     *
     * <p>Fails with {@code ERR_OBJECT_NOT_FOUND} if there is no such checkpoint; with {@code ERR_APP_EXIST} if there is an app of that
     * name; and as {@link #start} does for its directory.
     *
     * @param newApp empty: the name that the app had
     */
    public CompletableFuture<Integer> restore(String newApp, CheckpointSource source) {
        return sendRestore(newApp, source).thenApply(CreateAppResponse::getAppid);
    }

    CompletableFuture<CreateAppResponse> sendRestore(String newApp, CheckpointSource source) {
        return calls.callOnce(
                "restore of app '" + newApp + "'",
                AdminRpcs.START_RESTORE,
                new StartRestoreRequest()
                        .setNewAppName(newApp)
                        .setPlace(source.directory())
                        .setTimeStamp(source.epoch())
                        .setAppName(source.savedApp())
                        .setReplicaCount(source.replicaCount()),
                CreateAppResponse::getErr,
                CreateAppResponse::getHintMessage);
    }
}

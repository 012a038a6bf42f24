package dev.sluice.meta.recovery;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.HostPort;
import dev.sluice.common.time.EventLoop;
import dev.sluice.meta.backup.BackupFiles;
import dev.sluice.meta.backup.MetaBackup;
import dev.sluice.meta.leader.Decision;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.recovery.MetaStateRebuilder.Result;
import dev.sluice.meta.state.ClusterRecord.HistoryRestored;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Performs a recovery: reads the backup off the event loop, rebuilds the state, and commits it. Thread-safe. */
public final class ClusterRecovery {
    /** The reason for refusing a recovery of a cluster that exists. */
    public static final String NOT_LOST =
            "recovery requires an empty meta group that was started with recover_from_replica_server: if this group has started as a new cluster by mistake, stop it, empty its data_dir again, and set that option";

    private static final Logger LOG = LoggerFactory.getLogger(ClusterRecovery.class);
    private static final long READ_SECONDS_MAX = 300;

    private final MetaLeader leader;
    private final EventLoop loop;
    private final NodeDiskCollector survey;
    private final BackupFiles backups;
    private final Supplier<String> backupRoot;

    /**
     * What to recover from.
     *
     * @param backup where to look for a backup; empty for none, null for the configured root
     */
    public record Request(
            Set<HostPort> nodes,
            boolean skipBad,
            boolean skipLost,
            @Nullable String backup) {}

    public ClusterRecovery(
            MetaLeader leader,
            EventLoop loop,
            NodeDiskCollector survey,
            BackupFiles backups,
            Supplier<String> backupRoot) {
        this.leader = leader;
        this.loop = loop;
        this.survey = survey;
        this.backups = backups;
        this.backupRoot = backupRoot;
    }

    /** Completes once everything is committed, or with a refusal that has changed nothing. */
    public CompletableFuture<Result> run(Request request) {
        String place = Objects.requireNonNullElseGet(request.backup(), backupRoot);
        return onLoop(() -> {
            // The nodes tell whose backup to read. It may show that a partition which seems lost belongs to a dropped
            // app.
            Result trial = rebuild(request, request.skipLost() || !place.isEmpty(), null);
            if (place.isEmpty() || !trial.error().isOk()) {
                return commit(trial);
            }
            return backups.read(place, trial.clusterId())
                    .orTimeout(READ_SECONDS_MAX, TimeUnit.SECONDS)
                    .<Supplier<Result>>handle((backup, failure) -> () ->
                            failure == null ? rebuild(request, request.skipLost(), backup) : unreadable(place, failure))
                    .thenCompose(result -> onLoop(() -> commit(result.get())));
        });
    }

    private Result rebuild(Request request, boolean skipLost, @Nullable MetaBackup backup) {
        return leader.state().clusterId().isEmpty()
                ? survey.rebuild(request.nodes(), request.skipBad(), skipLost, backup, loop.wallMs())
                : Result.refused(ErrorCode.ERR_SERVICE_ALREADY_RUNNING, NOT_LOST);
    }

    private static Result unreadable(String place, Throwable failure) {
        return Result.refused(
                ErrorCode.ERR_FILE_OPERATION_FAILED,
                "cannot read a meta backup from " + place + ": "
                        + (failure instanceof TimeoutException
                                ? "no answer within " + READ_SECONDS_MAX + " s"
                                : failure.getMessage())
                        + "\nnothing has changed: name another place with --backup, or recover with --no-backup");
    }

    /** Queues all commands in one turn of the event loop, so that nothing is decided between them. */
    private CompletableFuture<Result> commit(Result result) {
        if (!result.error().isOk()) {
            return CompletableFuture.completedFuture(result);
        }
        AtomicBoolean isFirst = new AtomicBoolean();
        CompletableFuture<Result> committed = leader.submit((state, wallMs) -> {
            isFirst.set(state.clusterId().isEmpty());
            return isFirst.get()
                    ? new Decision<>(result, result.records())
                    : Decision.reply(Result.refused(ErrorCode.ERR_SERVICE_ALREADY_RUNNING, NOT_LOST));
        });
        for (HistoryRestored history : result.histories()) {
            int appId = history.history().appId();
            CompletableFuture<Boolean> restored = leader.submit(
                    (state, wallMs) -> isFirst.get() && state.findApp(appId).isPresent()
                            ? Decision.record(true, history)
                            : Decision.reply(false));
            committed = committed.thenCombine(
                    restored.handle((done, failure) -> failure),
                    (sofar, failure) -> failure == null
                            ? sofar
                            : new Result(
                                    sofar.error(),
                                    sofar.records(),
                                    sofar.histories(),
                                    sofar.hint() + "\napp " + appId
                                            + ": its checkpoint schedule and load history may not be restored: "
                                            + failure.getMessage()));
        }
        return committed.thenApply(done -> {
            LOG.warn("Recovery ended with {}:\n{}", done.error(), done.hint());
            return done;
        });
    }

    private CompletableFuture<Result> onLoop(Supplier<CompletableFuture<Result>> step) {
        return CompletableFuture.completedFuture(step).thenComposeAsync(Supplier::get, loop::execute);
    }
}

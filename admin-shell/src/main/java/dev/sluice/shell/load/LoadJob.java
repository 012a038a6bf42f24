package dev.sluice.shell.load;

import dev.sluice.bulkload.build.BuildException;
import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.load.KeepWrites;
import dev.sluice.bulkload.load.PublishConditions;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.ClientException;
import dev.sluice.common.ErrorCode;
import dev.sluice.common.view.CountFormat;
import dev.sluice.shell.fileset.BuildArguments;
import dev.sluice.wire.bulkload.LoadMode;
import dev.sluice.wire.bulkload.QueryLoadTargetResponse;
import dev.sluice.wire.bulkload.StoreDirectory;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One run of {@code sluice load}. It may be killed between any two steps: see {@link RunDirectory.Marker} for what the next run finds. */
final class LoadJob implements AutoCloseable {
    private final LoadSettings settings;
    private final NewApp newApp;
    private final BuildArguments arguments;
    private final Terminal terminal;
    private @Nullable RunDirectory opened;
    private @Nullable LoadStarter starter;
    private @Nullable OwnLoad completed;

    LoadJob(LoadSettings settings, NewApp newApp, BuildArguments arguments, Terminal terminal) {
        this.settings = settings;
        this.newApp = newApp;
        this.arguments = arguments;
        this.terminal = terminal;
    }

    boolean mayHaveStarted() {
        return starter != null && starter.mayHaveStarted();
    }

    LoadResult run(PatientCluster cluster, LoadInput input)
            throws BuildException, SourceException, IOException, StoppedException {
        QueryLoadTargetResponse first = locateRoot(cluster, input);
        cluster.restartTimeout();
        newApp.check(cluster, terminal);
        QueryLoadTargetResponse target = ClusterStartup.await(cluster, first, newApp.wantedReplicas(), terminal);
        NewApp.requireReplicaServer(target, settings.app());
        requireSupported(cluster, target);
        int partitions = newApp.partitions(target, input, terminal);
        StoreDirectory root = target.getDirectory();
        RunDirectory runs = new RunDirectory(
                Places.open(root.getPlace(), root.getArgs(), settings.storeArgs()),
                root,
                target.getClusterId(),
                settings.app(),
                arguments.temporaryDirectory(),
                terminal.stop());
        opened = runs;
        removeOldRuns(runs, cluster);
        String run = "";
        try (RunLease lease = new RunLease(runs)) {
            run = lease.run();
            requireShared(runs, run, cluster);
            return load(cluster, input, new SetWriter(runs, run, arguments, terminal), target, partitions);
        } finally {
            if (!run.isEmpty()) {
                cleanUp(runs, run, cluster);
            }
        }
    }

    private LoadResult load(
            PatientCluster cluster, LoadInput input, SetWriter writer, QueryLoadTargetResponse first, int partitions)
            throws BuildException, SourceException, IOException, StoppedException {
        LoadStarter starting = new LoadStarter(cluster, settings, newApp, writer, first);
        starter = starting;
        // Usually there is no load to attach to, and the input is checksummed during the build.
        Optional<String> fingerprint =
                !settings.isDryRun() && starting.hasLoadToAttach(first) ? input.fingerprint() : Optional.empty();
        cluster.restartTimeout();
        OwnLoad load = fingerprint.isEmpty()
                ? null
                : starting.findStarted(cluster.target(), fingerprint.get()).orElse(null);
        if (load == null) {
            LoadInput.Prepared set = input.prepare(writer, first.getAppId(), partitions);
            cluster.restartTimeout();
            if (input.hasOnlyExpiredRows() && settings.isGuarded(cluster.target())) {
                // The meta server's guard counts the rows of the set, whether or not they have expired.
                throw new LoadFailure(
                        LoadFailure.Kind.TOO_SMALL,
                        "the size guard rejected the input: all its rows have expired, so the load would empty app '"
                                + settings.app()
                                + "'. Check the job that produced the expiry times; to load it anyway, use --force");
            }
            if (settings.isDryRun()) {
                return LoadResult.ofDryRun(set, forecast(cluster, set));
            }
            load = starting.start(set);
        }
        boolean isHeld = new LoadWatch(cluster, settings, terminal).await(load);
        completed = load;
        if (!isHeld) {
            mark(load, RunDirectory.Marker.LOADED);
        }
        return LoadResult.of(settings.app(), load, isHeld, !load.run().equals(writer.run()));
    }

    /** Makes the next run load the same input again. This must be the last step before the process exits with 0. */
    void markReported() {
        if (completed != null) {
            mark(completed, RunDirectory.Marker.REPORTED);
        }
    }

    private void mark(OwnLoad load, RunDirectory.Marker marker) {
        try {
            Objects.requireNonNull(opened).write(load.run(), marker, load.loadId());
        } catch (IOException e) {
            terminal.say("WARNING: could not record the result, so a run with the same input may not load it again: "
                    + e.getMessage());
        }
    }

    private QueryLoadTargetResponse locateRoot(PatientCluster cluster, LoadInput input) throws StoppedException {
        try {
            return cluster.locate(settings.root(), null);
        } catch (ClientException e) {
            if (e.error() != ErrorCode.ERR_INVALID_PARAMETERS) {
                throw e;
            }
            String fallback = input.fallbackRoot()
                    .filter(root -> settings.root().isEmpty())
                    .orElseThrow(() -> new LoadFailure(LoadFailure.Kind.USAGE, e.hint(), e));
            return cluster.locate(fallback, null);
        }
    }

    /** Fails before the build where the start would be refused after it. */
    private void requireSupported(PatientCluster cluster, QueryLoadTargetResponse target) throws StoppedException {
        List<String> newer = new ArrayList<>(settings.optionsOfFormat7());
        if (settings.conditions().needsEnforcement()) {
            newer.add("the size guard (--force turns it off), --hold or --as-of");
        }
        if (target.getFormat() < PublishConditions.SINCE && !newer.isEmpty()) {
            throw new LoadFailure(
                    LoadFailure.Kind.FAILED,
                    "a load with " + String.join(" and ", newer) + " needs format version " + PublishConditions.SINCE
                            + ", but the cluster writes " + ClusterStartup.describeFormat(cluster)
                            + ". Finish the upgrade first");
        }
        if (settings.mode() == LoadMode.BEHIND && target.getAppId() != 0 && !target.isAllowsBehind()) {
            throw new LoadFailure(
                    LoadFailure.Kind.FAILED,
                    "--mode behind needs an app that was created with the env rocksdb.allow_ingest_behind=true, and app '"
                            + settings.app() + "' was not");
        }
        Instant asOf = settings.conditions().asOf().orElse(null);
        if (asOf != null && target.getAppId() != 0 && !target.isKeepsWrites()) {
            throw new LoadFailure(LoadFailure.Kind.FAILED, KeepWrites.NOT_RECORDED);
        }
        if (arguments.appId() != BulkLoadInfo.UNBOUND && arguments.appId() != target.getAppId()) {
            throw new LoadFailure(
                    LoadFailure.Kind.FAILED,
                    "--app-id=" + arguments.appId() + ", but app '" + settings.app() + "' "
                            + (target.getAppId() == 0 ? "does not exist" : "has id " + target.getAppId()));
        }
    }

    private static void requireShared(RunDirectory runs, String run, PatientCluster cluster) throws StoppedException {
        String root = runs.rootInCluster().getPlace();
        try {
            cluster.locate(root, runs.pathBelowRoot(run, RunDirectory.Marker.OWNER));
        } catch (ClientException e) {
            if (e.error() != ErrorCode.ERR_FILE_OPERATION_FAILED) {
                throw e;
            }
            throw new LoadFailure(
                    LoadFailure.Kind.FAILED,
                    "the meta leader cannot read a file that was just written to " + root
                            + ": use a --root that this machine shares with all servers (" + e.hint() + ")",
                    e);
        }
    }

    private String forecast(PatientCluster cluster, LoadInput.Prepared set) throws StoppedException {
        QueryLoadTargetResponse target = cluster.target();
        if (target.getAppId() == 0) {
            return newApp.forecast(target, settings.app(), set.partitions()) + ", and load "
                    + CountFormat.of(set.rows(), "row");
        }
        String forecast = cluster.call(() -> cluster.admin()
                .forecastBulkLoad(settings.source(set.provider(), set.location()), settings.conditions()));
        return settings.optionsOfFormat7().contains("--changes-only")
                ? forecast
                        + "\nthese are upper bounds: replicas do not fetch the files that they have kept from the previous set"
                : forecast;
    }

    private void cleanUp(RunDirectory runs, String run, PatientCluster cluster) {
        if (!mayHaveStarted()) {
            // This needs no cluster, which may be the reason for the failure.
            try {
                runs.remove(run);
                runs.prune();
            } catch (IOException e) {
                warnNotRemoved(e);
            }
        } else if (completed != null || !terminal.stop().isStopped()) {
            removeOldRuns(runs, cluster);
        }
    }

    private void removeOldRuns(RunDirectory runs, PatientCluster cluster) {
        try {
            new OldRuns(runs).remove(cluster::targetOnce);
        } catch (IOException | ClientException e) {
            warnNotRemoved(e);
        }
    }

    private void warnNotRemoved(Exception cause) {
        terminal.say("WARNING: could not remove unused file sets; the next run tries again: " + cause.getMessage());
    }

    @Override
    public void close() {
        if (opened != null) {
            opened.close();
        }
    }
}

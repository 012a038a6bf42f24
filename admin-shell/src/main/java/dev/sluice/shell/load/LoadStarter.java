package dev.sluice.shell.load;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.store.FileSetSource;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.ClientException;
import dev.sluice.client.OperationId;
import dev.sluice.client.OperationTracker;
import dev.sluice.common.ErrorCode;
import dev.sluice.wire.bulkload.QueryLoadTargetResponse;
import dev.sluice.wire.bulkload.TargetLoad;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/** Finds the load that an earlier or concurrent run has started for the same input, or else starts one. */
final class LoadStarter {
    private final PatientCluster cluster;
    private final LoadSettings settings;
    private final NewApp newApp;
    private final SetWriter writer;
    private final RunDirectory runs;
    private final Terminal terminal;

    /** The newest load that had ended when this run began. */
    private final long endedBefore;

    private boolean mayHaveStarted;
    private String awaited = "";

    LoadStarter(
            PatientCluster cluster,
            LoadSettings settings,
            NewApp newApp,
            SetWriter writer,
            QueryLoadTargetResponse first) {
        this.cluster = cluster;
        this.settings = settings;
        this.newApp = newApp;
        this.writer = writer;
        this.runs = writer.runs();
        this.terminal = writer.terminal();
        this.endedBefore = first.getLoads().stream()
                .filter(load -> !load.isIsLoading())
                .mapToLong(TargetLoad::getLoadId)
                .max()
                .orElse(0);
    }

    /** True once the cluster may have a load of this input. */
    boolean mayHaveStarted() {
        return mayHaveStarted;
    }

    /** Whether an earlier or concurrent run has a load that this run would attach to if the input were the same. */
    boolean hasLoadToAttach(QueryLoadTargetResponse target) throws IOException {
        return findUnreported(target, runs.starts()).isPresent();
    }

    Optional<OwnLoad> findStarted(QueryLoadTargetResponse target, String fingerprint) throws IOException {
        Map<String, StartRecord> starts = runs.starts();
        for (TargetLoad load : target.getLoads()) {
            Optional<OwnLoad> ofThisRun = OwnLoad.of(target.getAppId(), load, starts)
                    .filter(own -> own.run().equals(writer.run()));
            if (ofThisRun.isPresent()) {
                return ofThisRun;
            }
        }
        Optional<OwnLoad> same = findUnreported(target, starts)
                .filter(own -> own.start().fingerprint().equals(fingerprint));
        if (same.isPresent()) {
            terminal.say(
                    "attaching to load " + same.get().loadId() + ", which another run has started for the same input");
            mayHaveStarted = true;
        }
        return same;
    }

    /** A load that was reported before this run began does not count, nor does one that another load or a rollback has followed. */
    private Optional<OwnLoad> findUnreported(QueryLoadTargetResponse target, Map<String, StartRecord> starts)
            throws IOException {
        Optional<OwnLoad> latest =
                OwnLoad.latestEffective(target).flatMap(load -> OwnLoad.of(target.getAppId(), load, starts));
        boolean isReported = latest.isPresent()
                && latest.get().loadId() <= endedBefore
                && runs.read(latest.get().run(), RunDirectory.Marker.REPORTED, Long.class)
                        .isPresent();
        return isReported ? Optional.empty() : latest;
    }

    OwnLoad start(LoadInput.Prepared prepared) throws SourceException, IOException, StoppedException {
        LoadInput.Prepared set = prepared;
        while (true) {
            QueryLoadTargetResponse target = cluster.target();
            Optional<OwnLoad> load = findStarted(target, set.fingerprint());
            if (load.isPresent()) {
                return load.get();
            }
            Optional<TargetLoad> running =
                    target.getLoads().stream().filter(TargetLoad::isIsLoading).findFirst();
            if (target.getAppId() == 0) {
                newApp.create(cluster, settings, set.partitions(), terminal);
            } else if (target.getPartitionCount() != set.partitions()
                    && set.location().equals(runs.setInCluster(writer.run()))) {
                // Another client has created the app during the build.
                set = writer.reshard(
                        new FileSetSource(runs.store(), runs.set(writer.run())),
                        set.fingerprint(),
                        target.getPartitionCount());
                cluster.restartTimeout();
            } else if (running.isPresent()) {
                await(
                        "load " + running.get().getLoadId() + " of app '" + settings.app()
                                + "' has not ended (query_bulk_load_status shows it; a held load waits for publish_bulk_load or cancel_bulk_load)");
            } else {
                load = request(set, target);
                if (load.isPresent()) {
                    return load.get();
                }
            }
        }
    }

    /** Empty if the request has to be repeated, unless it turns out to have been executed. */
    private Optional<OwnLoad> request(LoadInput.Prepared set, QueryLoadTargetResponse target)
            throws IOException, StoppedException {
        long latest = target.getLoads().stream()
                .mapToLong(TargetLoad::getLoadId)
                .max()
                .orElse(0);
        StartRecord start = new StartRecord(
                set.fingerprint(),
                set.provider(),
                set.location().directory(),
                settings.mode().getValue(),
                latest,
                set.rows(),
                set.bytes());
        runs.write(writer.run(), RunDirectory.Marker.START, start);
        terminal.stop().throwIfStopped();
        try {
            OperationId id = new OperationTracker(cluster.admin())
                    .startLoad(settings.source(set.provider(), set.location()), settings.conditions());
            mayHaveStarted = true;
            terminal.say("started load " + id.id() + " of app '" + settings.app() + "'");
            return Optional.of(new OwnLoad(id.appId(), id.id(), writer.run(), start));
        } catch (ClientException e) {
            boolean isUnanswered = PatientCluster.isUnanswered(e);
            mayHaveStarted |= isUnanswered;
            if (!mayHaveStarted) {
                // Another client's load of the same finished set must not be taken for this run's.
                runs.delete(writer.run(), RunDirectory.Marker.START);
            }
            if (!isUnanswered && e.error() != ErrorCode.ERR_BUSY) {
                throw e;
            }
            await(e.hint().isEmpty() ? String.valueOf(e.getMessage()) : e.hint());
            return Optional.empty();
        }
    }

    private void await(String reason) throws StoppedException {
        if (!reason.equals(awaited)) {
            awaited = reason;
            terminal.say("waiting: " + reason);
        }
        if (!cluster.pause()) {
            throw mayHaveStarted
                    ? LoadWatch.unfinished(reason)
                    : new LoadFailure(LoadFailure.Kind.NOT_STARTED, "no load was started before --timeout: " + reason);
        }
    }
}

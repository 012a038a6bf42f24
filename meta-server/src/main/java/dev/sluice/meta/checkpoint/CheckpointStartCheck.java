package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.load.app.AppLoad;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.CheckpointRun;
import dev.sluice.meta.state.MetaState;
import java.util.Optional;

/** Checks whether a checkpoint of an app may start now. */
final class CheckpointStartCheck {
    private static final String VALUE_VERSION_ENV = "value_version";

    private CheckpointStartCheck() {}

    /** The reason for refusing; empty if the checkpoint may start. */
    static Optional<String> refusal(MetaState state, App app) {
        String valueVersion = Integer.toString(BulkLoadInfo.VALUE_VERSION);
        String appVersion = app.envs().getOrDefault(VALUE_VERSION_ENV, valueVersion);
        if (!appVersion.equals(valueVersion)) {
            return Optional.of("app '" + app.name() + "' keeps values of version " + appVersion
                    + ", a checkpoint has those of version " + valueVersion);
        }
        try {
            var unused = FileSetLocation.parse("", "1", app.name());
        } catch (SourceException e) {
            return Optional.of("a checkpoint lies in a directory with the name of its app: " + e.reason());
        }
        if (RestoredApps.isClosed(app)) {
            return Optional.of("app '" + app.name() + "' is being restored, and has not all of its rows");
        }
        Optional<String> tooOld = CheckpointHandlers.findOldFormat(state);
        if (tooOld.isPresent()) {
            return tooOld;
        }
        Optional<CheckpointRun> running = state.findSave(app.id()).filter(CheckpointRun::isUnderWay);
        if (running.isPresent()) {
            return Optional.of("checkpoint " + running.get().epoch() + " of app '" + app.name()
                    + "' is being written: wait for its end, or cancel it");
        }
        boolean loads = state.loads()
                .find(app.id())
                .map(AppLoad::phase)
                .filter(phase -> phase.isLoading())
                .isPresent();
        return loads
                ? Optional.of(
                        "app '" + app.name() + "' is loading, and some partitions would be saved with the new rows and"
                                + " some without: wait for the end of the load")
                : Optional.empty();
    }
}

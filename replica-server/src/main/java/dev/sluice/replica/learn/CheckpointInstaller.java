package dev.sluice.replica.learn;

import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.replication.LearnAnswer;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.storage.ReplicaStorage;
import java.util.function.Consumer;

/** Replaces a replica's engine with a downloaded checkpoint, and restarts the log after the checkpoint's decree. */
public final class CheckpointInstaller {
    private static final long RETRY_MS = 100;

    private final ReplicaStorage storage;
    private final RoleHost replica;
    private final Consumer<Engine> onInstalled;
    private boolean inProgress;

    /** Creates the installer; {@code onInstalled} receives the new engine before the role is notified. */
    public CheckpointInstaller(ReplicaStorage storage, RoleHost replica, Consumer<Engine> onInstalled) {
        this.storage = storage;
        this.replica = replica;
        this.onInstalled = onInstalled;
    }

    /** The installation ends by erasing the log, so until then the replica must not make a primary rely on that log. */
    public boolean isInProgress() {
        return inProgress;
    }

    /** Installs the downloaded checkpoint, if that learn request is still current. */
    void install(long learnId) {
        if (replica.isClosed() || inProgress || !replica.role().awaitsLearnReply(learnId)) {
            return;
        }
        if (storage.applier().isPublishing()
                || storage.flusher().isBusy()
                || storage.swap().isInProgress()) {
            storage.loop().schedule(RETRY_MS, () -> install(learnId));
            return;
        }
        storage.applier().stop();
        inProgress = true;
        storage.swap()
                .begin(
                        () -> {
                            storage.directory().commitNextEngine();
                            storage.directory().replaceEngine();
                        },
                        engine -> engine.status().appliedDecree(),
                        (opened, decree) -> installed(learnId, opened, decree),
                        why -> {
                            inProgress = false;
                            replica.fail("the RocksDB checkpoint cannot be installed: " + why);
                        });
    }

    private void installed(long learnId, Engine opened, long decree) {
        inProgress = false;
        storage.applier().restartWith(opened);
        try {
            storage.log().restartAfter(decree);
        } catch (LogException e) {
            replica.fail("the mutation log cannot be reset: " + e.getMessage());
            return;
        }
        onInstalled.accept(opened);
        replica.perform(replica.role()
                .onLearned(
                        learnId,
                        new LearnAnswer.Installed(decree),
                        storage.loop().nowMs()));
    }
}

package dev.sluice.replica.load;

import dev.sluice.bulkload.fileset.Manifest;
import dev.sluice.bulkload.load.member.MemberState;
import dev.sluice.bulkload.transfer.StagedCopy;
import dev.sluice.replica.driver.LoadTarget;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.mutation.Change.Publish;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages the staged load files of a replica. Confined to the replica's event loop; only deletions run in the background. */
final class LoadFiles {
    private static final Logger LOG = LoggerFactory.getLogger(LoadFiles.class);

    static final String BEFORE_DELETE = "load.before-delete";
    static final String DELETED = "load.deleted";

    private final LoadTarget target;
    private final NodeLoads node;
    private final StagedLoadStore disk;

    private @Nullable StagedSet staged;
    /** Of the staged manifest. Computing it serializes the manifest, which is too slow for every check during a publish. */
    private String digest = "";

    LoadFiles(LoadTarget target, NodeLoads node) {
        this.target = target;
        this.node = node;
        this.disk = new StagedLoadStore(node.files(), target.loadDirectory());

        node.reservations(target.loadDirectory()).addCache(disk.cache());
    }

    /** Called when the replica closes. */
    void close() {
        node.reservations(target.loadDirectory()).removeCache(disk.cache());
    }

    StagedLoadStore disk() {
        return disk;
    }

    /** Recovers the state of the load from the files on disk. */
    MemberState find() {
        MemberState found = MemberState.idle();
        disk.cache().measure();
        try {
            disk.deletePrefetched();
        } catch (IOException e) {
            LOG.warn("{}: cannot delete the prefetched files of an earlier run", target.gpid(), e);
        }
        try {
            StagedLoadStore.Found newest = disk.findNewest().orElse(null);
            if (newest == null) {
                return found;
            }
            long loadId = newest.loadId();
            staged = newest.staged().orElse(null);
            if (staged == null) {
                found = MemberState.foundPart(loadId);
                node.reservations(target.loadDirectory())
                        .restore(disk.staging(loadId).path(), disk.missingBytes(loadId));
            } else {
                Manifest manifest = staged.manifest();
                digest = manifest.digest();
                found = MemberState.foundStaged(loadId, StagingAttempt.totals(manifest), newest.fullChecks());
                StagedCopy copy = new StagedCopy(node.files(), manifest, disk.staging(loadId));
                node.relayServer().offer(target.gpid(), loadId, digest, copy);
            }
            LOG.info(
                    "{}: found load {} on disk, {}",
                    target.gpid(),
                    loadId,
                    found.reason().getText());
        } catch (IOException e) {
            LOG.warn("{}: cannot read the staged load; its files will be downloaded again if needed", target.gpid(), e);
        }
        return found;
    }

    /** Called when all files of a load are verified. */
    void onStaged(StagedSet set) {
        staged = set;
        digest = set.manifest().digest();
    }

    boolean has(String manifestDigest) {
        return staged != null && digest.equals(manifestDigest);
    }

    /** Returns the files that the engine ingests for the publish. */
    List<Path> of(Publish publish) {
        StagedSet set = staged;
        if (set == null) {
            throw new IllegalStateException(target.gpid() + ": load " + publish.loadId() + " is not staged");
        }
        return set.files();
    }

    /**
     * Deletes all loads up to the given one, and what the engine has made of them.
     *
     * @param unused completes once nothing uses the files
     * @param ended gets null or the failure, on any thread
     */
    void delete(long upToLoadId, CompletableFuture<?> unused, Consumer<@Nullable Throwable> ended) {
        staged = null;
        node.relayServer().withdraw(target.gpid(), upToLoadId);
        var unusedToo = unused.thenRun(() -> startDelete(upToLoadId, ended));
    }

    private void startDelete(long upToLoadId, Consumer<@Nullable Throwable> ended) {
        try {
            node.executeDelete(() -> deleteNow(upToLoadId, ended));
        } catch (Error e) {
            // For example, there is no memory for a new thread.
            ended.accept(e);
        }
    }

    private void deleteNow(long upToLoadId, Consumer<@Nullable Throwable> ended) {
        try {
            node.faults().reached(BEFORE_DELETE);
            disk.deleteUpTo(upToLoadId);
            target.engine().discardPrepared();
            disk.cache().measure();
            node.faults().reached(DELETED);
        } catch (IOException | EngineException e) {
            ended.accept(e);
            return;
        }
        // Release all reservations: a replica starts its next load only after this deletion has been reported.
        node.reservations(target.loadDirectory()).releaseBelow(target.loadDirectory());
        ended.accept(null);
    }
}

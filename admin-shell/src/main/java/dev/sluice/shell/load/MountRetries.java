package dev.sluice.shell.load;

import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.FileFaults;
import dev.sluice.bulkload.store.MountPoints;
import dev.sluice.bulkload.store.StorePlace;
import dev.sluice.bulkload.store.StorePolicy;
import dev.sluice.bulkload.store.StoreRetries;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.shell.fileset.ClusterPaths;
import dev.sluice.shell.fileset.InterruptibleCommand;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Applies the stores' retry policy to whole steps of a run. Input files and temporary files may be on a mount, but bypass the store. */
final class MountRetries {
    private final StoreRetries retries;
    private final RunConsole terminal;
    private boolean hasReported;

    MountRetries(List<String> storeArgs, RunConsole terminal) throws BlockStoreException {
        try (StorePlace local = ClusterPaths.open("/", List.of(), storeArgs)) {
            this.retries = new StoreRetries(local.store(), terminal.stop());
        }
        this.terminal = terminal;
    }

    /** Whether a failure on this machine may pass by itself. A run that has lost its own files writes them again when it is repeated. */
    static boolean isTransient(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if ((cause instanceof NoSuchFileException || cause instanceof FileNotFoundException)
                    && RunDirectory.namesTemporaryFile(String.valueOf(cause.getMessage()))) {
                return true;
            }
        }
        return StorePolicy.isTransient(failure) || FileFaults.isTransient(failure);
    }

    /** Returns the fault that is worth waiting for: the failure itself, or the absent mount of an input. */
    static Optional<Throwable> findFault(Throwable failure, List<Path> inputs) {
        if (isTransient(failure)) {
            return Optional.of(failure);
        }
        for (Path file : inputs) {
            Path directory = file.getParent();
            Optional<Path> empty =
                    directory != null && Files.notExists(file) ? MountPoints.findEmpty(directory) : Optional.empty();
            if (empty.isPresent()) {
                String message = file + ": no such file, and " + empty.get()
                        + " is empty: check the path, and that its file system is mounted";
                if (empty.get().equals(directory)) {
                    // A wrong name is just as likely, so only a scheduler should wait.
                    throw new LoadFailure(LoadFailure.Kind.STORE_UNAVAILABLE, message);
                }
                return Optional.of(new IOException(message, failure));
            }
        }
        return Optional.empty();
    }

    /** Waits until the step should be repeated. Throws if the failure has outlasted these retries, or those of a store. */
    void backOff(Throwable failure) throws BlockStoreException, StoppedException {
        String message = InterruptibleCommand.describe(failure);
        retries.backOff(new BlockStoreException(BlockStoreException.Kind.TRANSIENT, message, failure), () -> {
            if (!hasReported) {
                hasReported = true;
                terminal.say("waiting: " + message + "; trying again");
            }
        });
    }
}

package dev.sluice.replica.engine.testing;

import dev.sluice.common.file.FileSystem;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Opens in-memory engines whose durable state is a file in a {@link FileSystem}. To simulate a crash, crash the file system and reopen the
 * engine with a new factory.
 */
public final class InMemoryEngineFactory implements EngineFactory {
    static final String CORRUPTION_MARK = "corrupt";

    private final FileSystem files;
    private final StagedRows stagedRows;
    private final Set<Path> open = new HashSet<>();
    private final Map<Path, List<Path>> hidden = new TreeMap<>();
    private CrashPoint crashPoint = step -> {};

    /** Steps of an engine between which a test may let it crash. */
    public enum Step {
        APPLIED,
        BEFORE_FLUSH,
        FLUSHED,
        LINKED,
        BEFORE_INGEST,
        INGESTED,
        TOKEN_WRITTEN,
        CHECKPOINT_FLUSHED,
        CHECKPOINT_WRITTEN
    }

    /** Called at every step. An exception that it throws propagates out of the engine. */
    @FunctionalInterface
    public interface CrashPoint {
        void reached(Step step);
    }

    public InMemoryEngineFactory(FileSystem files, StagedRows stagedRows) {
        this.files = files;
        this.stagedRows = stagedRows;
    }

    /**
     * Marks the stored rows of an engine, open or not, as corrupt, like a flipped bit in a cold block. The engine still opens and takes
     * writes. Reads of flushed rows, snapshot reads, compactions, checkpoints and scrubs fail until its directory is replaced.
     */
    public static void corrupt(FileSystem files, Path engineDirectory) throws IOException {
        if (!isCorrupt(files, engineDirectory)) {
            try (FileSystem.File mark = files.create(engineDirectory.resolve(CORRUPTION_MARK))) {
                mark.sync();
            }
            files.syncDirectory(engineDirectory);
        }
    }

    /** True from {@link #corrupt} until the engine is replaced. */
    public static boolean isCorrupt(FileSystem files, Path engineDirectory) {
        return files.exists(engineDirectory.resolve(CORRUPTION_MARK));
    }

    public synchronized void setCrashPoint(CrashPoint newCrashPoint) {
        crashPoint = newCrashPoint;
    }

    @Override
    public synchronized Engine open(Path directory, boolean allowsBehind) {
        if (!open.add(directory)) {
            throw new EngineException(directory + ": the engine is open already");
        }
        try {
            return new InMemoryEngine(this, directory, files, stagedRows, allowsBehind);
        } catch (IOException e) {
            open.remove(directory);
            throw new EngineException(directory + ": the engine cannot be opened: " + e.getMessage(), e);
        } catch (EngineException e) {
            open.remove(directory);
            throw e;
        }
    }

    /** Returns an independent copy of an in-memory engine, in constant time. The copy writes no files. */
    public static Engine fork(Engine engine) {
        return new InMemoryEngine((InMemoryEngine) engine);
    }

    @Override
    public void close() {}

    synchronized void closed(Path directory) {
        open.remove(directory);
        hidden.remove(directory);
    }

    /** For each open engine that has a hidden generation, the staged files from which it was filled. */
    public synchronized Map<Path, List<Path>> hiddenGenerations() {
        return new TreeMap<>(hidden);
    }

    synchronized void onFilled(Path directory, List<Path> staged) {
        hidden.put(directory, staged);
    }

    synchronized void onDiscarded(Path directory) {
        hidden.remove(directory);
    }

    void reached(Step step) {
        CrashPoint told;
        synchronized (this) {
            told = crashPoint;
        }
        told.reached(step);
    }
}

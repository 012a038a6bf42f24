package dev.sluice.benchmarks.load;

import dev.sluice.benchmarks.measure.Summary;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.client.CheckpointSource;
import dev.sluice.client.CheckpointStatus;
import dev.sluice.client.ClientException;
import dev.sluice.client.Table;
import dev.sluice.common.file.LocalFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** Times the checkpoints and restores of one app. */
record TimedCheckpoints(Cluster cluster, String app, StopSignal stop) {
    private static final long POLL_MS = 5;
    private static final String RESTORED = "restored";
    private static final int SAMPLE_ROWS = 1_000;

    /** Runs full checkpoints in turns with incremental checkpoints of the same rows, and returns the ratio of their times. */
    double compareUnchanged(Path backups, LoadRows rows, int rounds, Consumer<String> progress)
            throws IOException, StoppedException {
        List<Double> full = new ArrayList<>();
        List<Double> unchanged = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            Path directory = backups.resolve(Integer.toString(round));
            full.add(time(directory));
            unchanged.add(time(directory));
            if (round == rounds - 1) {
                restore(directory, rows);
            }
            new LocalFileSystem().deleteTree(directory);
            progress.accept(String.format(
                    Locale.ROOT,
                    "round %d of %d: full checkpoint %.2f s, unchanged %.3f s",
                    round + 1,
                    rounds,
                    full.get(round),
                    unchanged.get(round)));
        }
        return Summary.of(unchanged).median() / Summary.of(full).median();
    }

    /** Restores the newest checkpoint as a temporary app, and verifies a sample of its rows. Returns the seconds of the restore. */
    double restore(Path backups, LoadRows rows) throws StoppedException {
        long start = System.nanoTime();
        cluster.admin().checkpoints().restore(RESTORED, CheckpointSource.newest(backups.toString()));
        long succeeded = TimedLoad.watch(cluster.admin(), RESTORED, stop).succeededNanos();
        Table table = cluster.table(RESTORED);
        new SplittableRandom(0).longs(SAMPLE_ROWS, 0, rows.rows()).forEach(row -> {
            byte[] found = ClientException.await(table.get(LoadRows.hashKey(row), LoadRows.sortKey()))
                    .orElse(null);
            if (!Arrays.equals(found, rows.value(row))) {
                throw new IllegalStateException("after a restore, row " + row + " does not have the loaded value");
            }
        });
        cluster.admin().dropApp(RESTORED, 0);
        return (succeeded - start) / 1e9;
    }

    /** Returns the seconds that one checkpoint takes. */
    double time(Path directory) throws StoppedException {
        long start = System.nanoTime();
        cluster.admin().checkpoints().start(app, directory.toString());
        CheckpointStatus status = cluster.admin().checkpoints().query(app).orElseThrow();
        while (!status.isEnded()) {
            stop.sleep(POLL_MS);
            status = cluster.admin().checkpoints().query(app).orElseThrow();
        }
        if (!status.failure().isEmpty()) {
            throw new IllegalStateException("the checkpoint failed: " + status.failure());
        }
        return (System.nanoTime() - start) / 1e9;
    }
}

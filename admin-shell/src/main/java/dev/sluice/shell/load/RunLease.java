package dev.sluice.shell.load;

import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.bulkload.write.BuildName;
import dev.sluice.common.time.Clock;
import dev.sluice.common.time.Daemons;
import dev.sluice.common.time.SystemClock;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Names a new run, and protects its files from other runs until it is closed. */
final class RunLease implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RunLease.class);
    private static final int ATTEMPTS = 3;

    private final RunDirectory runs;
    private final Clock clock = new SystemClock();
    private final String run = BuildName.of(clock.wallMs());
    private final StopSignal closed = new StopSignal();

    RunLease(RunDirectory runs) throws IOException {
        this.runs = runs;
        acquire();
        Daemons.create("run-lease", this::keepRenewing).start();
    }

    String run() {
        return run;
    }

    /** Another run may prune the directory just after this one has created it. */
    private void acquire() throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                renew();
                return;
            } catch (BlockStoreException e) {
                if (e.kind() != BlockStoreException.Kind.NOT_FOUND || attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private void keepRenewing() {
        while (!closed.isStopped()) {
            try {
                closed.sleep(RunOwner.RENEW_EVERY.toMillis());
                renew();
            } catch (IOException e) {
                LOG.warn("Could not renew the lease of run {}: {}", run, e.getMessage());
            } catch (StoppedException e) {
                return;
            }
        }
    }

    private synchronized void renew() throws IOException {
        if (!closed.isStopped()) {
            runs.write(run, RunDirectory.Marker.OWNER, RunOwner.self(clock.wallMs()));
        }
    }

    /** A failure does not change the result of the load: a later run removes what is left. */
    @Override
    public synchronized void close() {
        closed.stop();
        try {
            runs.deleteTemporaryFiles(run);
            runs.delete(run, RunDirectory.Marker.OWNER);
        } catch (IOException e) {
            LOG.warn("Could not release the lease of run {}: {}", run, e.getMessage());
        }
    }
}

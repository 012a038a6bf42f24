package dev.sluice.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Ballot;
import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.common.time.testing.VirtualTime;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.testing.InMemoryEngineFactory;
import dev.sluice.replica.mutation.Change;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.wire.bulkload.LoadMode;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class ApplierTest implements Applier.Listener, Applier.DiskListener {
    private static final Publish PUBLISH = new Publish(7, LoadMode.MERGE, 7, "digest");

    private final VirtualTime time = new VirtualTime();
    private final InMemoryEngineFactory engines =
            new InMemoryEngineFactory(new CrashableFileSystem(), path -> List.of());

    /** A secondary acknowledges a mutation before it applies it, so only this stops the primary. */
    @Test
    void bytesQueuedBehindASlowPublishAreLimited() {
        Deque<Runnable> maintenance = new ArrayDeque<>();
        Change mebibyte = new Change.Rows(List.of(new Change.RowChange(new byte[] {1}, new byte[1 << 20])));
        try (Engine engine = engines.open(Path.of("/engine"))) {
            Applier applier = new Applier(time, maintenance::add, maintenance::add, engine, this, this);
            applier.apply(mutation(1, PUBLISH), () -> {});
            long decree = 1;
            while (!applier.isBehind() && decree < 100) {
                applier.apply(mutation(++decree, mebibyte), () -> {});
            }
            assertThat(decree).isEqualTo(17);

            maintenance.remove().run();
            time.advance(1);

            assertThat(applier.isBehind()).isFalse();
            assertThat(engine.status().appliedDecree()).isEqualTo(decree);
        }
    }

    @Test
    void aPublishIsRepeatedForAsLongAsTheEngineIsBusy() {
        AtomicInteger tries = new AtomicInteger();
        engines.setCrashPoint(step -> {
            if (step == InMemoryEngineFactory.Step.BEFORE_INGEST && tries.incrementAndGet() < 10) {
                throw new EngineException(EngineException.Kind.BUSY, "try again", null);
            }
        });
        try (Engine engine = engines.open(Path.of("/engine"))) {
            Applier applier = new Applier(time, time::execute, time::execute, engine, this, this);
            applier.apply(mutation(1, PUBLISH), () -> {});
            time.advance(10_000);

            assertThat(engine.status().publishedLoadId()).isEqualTo(7);
            assertThat(applier.isBehind()).isFalse();
        }
    }

    private static Mutation mutation(long decree, Change change) {
        return new Mutation(decree, new Ballot(1), decree, change);
    }

    @Override
    public Applier.Readiness readiness(Publish publish) {
        return Applier.Readiness.READY;
    }

    @Override
    public List<Path> stagedFiles(Publish publish) {
        return List.of();
    }

    @Override
    public void onPublished(Publish publish, long decree) {}

    @Override
    public void onMarked(long epoch, long decree) {}

    @Override
    public void onDiskFailed(EngineException failure) {
        throw failure;
    }

    @Override
    public boolean onCorruption(EngineException damage) {
        return false;
    }

    @Override
    public boolean isDiskFull(RuntimeException failure) {
        return false;
    }

    @Override
    public void onApplyFailed(String message) {
        throw new AssertionError(message);
    }
}

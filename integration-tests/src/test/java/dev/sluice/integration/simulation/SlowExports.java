package dev.sluice.integration.simulation;

import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.engine.EngineStaging.Backlog;
import dev.sluice.replica.engine.testing.InterceptedEngine;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Gives the export of kept writes a rate. Each round copies what was written before it began. */
record SlowExports(long bytesPerMs) implements BugInjection {
    /** The publish copies the rest. */
    private static final long SMALL_BYTES = 64 << 10;

    @Override
    public EngineFactory enginesOf(SimulatedNode node, EngineFactory engines) {
        return new EngineFactory() {
            @Override
            public Engine open(Path directory, boolean allowsBehind) {
                Engine engine = engines.open(directory, allowsBehind);
                Export export = new Export(bytesPerMs, node::worldMs);
                return InterceptedEngine.of(engine, (role, method, arguments) -> {
                    Object result = method.invoke(role, arguments);
                    switch (method.getName()) {
                        case "apply" ->
                            ((List<?>) arguments[arguments.length - 1])
                                    .forEach(row ->
                                            export.written += Objects.requireNonNull(((RowChange) row).value()).length);
                        case "stagePublish" ->
                            result = engine.status().history().isPinnedFor(((Publish) arguments[0]).loadId())
                                    && export.step();
                        case "findBacklog" -> result = export.findBacklog();
                        default -> {}
                    }
                    return result;
                });
            }

            @Override
            public void verifyTable(Path file) throws IOException {
                engines.verifyTable(file);
            }

            @Override
            public void close() {
                engines.close();
            }
        };
    }

    private static final class Export {
        private final long bytesPerMs;
        private final LongSupplier nowMs;
        private long written;
        private long exported;
        private long roundEnd;
        private long roundEndMs;
        private int rounds;

        Export(long bytesPerMs, LongSupplier nowMs) {
            this.bytesPerMs = bytesPerMs;
            this.nowMs = nowMs;
        }

        boolean step() {
            if (roundEnd > exported && nowMs.getAsLong() >= roundEndMs) {
                exported = roundEnd;
                rounds++;
            }
            if (roundEnd == exported && written - exported > SMALL_BYTES) {
                roundEnd = written;
                roundEndMs = nowMs.getAsLong() + (written - exported) / bytesPerMs;
            }
            return roundEnd > exported;
        }

        Optional<Backlog> findBacklog() {
            return roundEnd > exported
                    ? Optional.of(new Backlog(rounds, written - exported, written))
                    : Optional.empty();
        }
    }
}

package dev.sluice.replica.storage;

import dev.sluice.common.time.Clock;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import java.util.function.BiConsumer;

/** Holds a replica's engine, which a checkpoint may replace, and its epoch snapshots. Modified only on the replica's event loop. */
public final class EngineSlot {
    private final BiConsumer<Engine, EngineException> onDamage;
    private volatile Engine engine;
    private volatile CorruptionReportingEngine watched;
    private final EpochSnapshots epochs;
    private boolean vacant;

    /** Creates the slot; {@code onDamage} is called, on any thread, with the engine in which a read found corruption. */
    public EngineSlot(Engine engine, Clock clock, BiConsumer<Engine, EngineException> onDamage) {
        this.epochs = new EpochSnapshots(clock);
        this.onDamage = onDamage;
        this.engine = engine;
        this.watched = new CorruptionReportingEngine(engine, damage -> onDamage.accept(engine, damage));
    }

    /** The engine, which is closed while the slot is vacant. Thread-safe. */
    public Engine engine() {
        return engine;
    }

    /** The engine for reads and background work, wrapped so that the corruption they find is reported. */
    public CorruptionReportingEngine watched() {
        return watched;
    }

    /** True while the engine is being replaced or reopened, and after that has failed. */
    public boolean isVacant() {
        return vacant;
    }

    void vacate() {
        vacant = true;
        epochs.clear();
    }

    void fill(Engine another) {
        engine = another;
        watched = new CorruptionReportingEngine(another, damage -> onDamage.accept(another, damage));
        vacant = false;
    }

    /** The epoch snapshots, which any thread may read. */
    public EpochSnapshots epochs() {
        return epochs;
    }

    /** The last ended epoch; 0 for none. */
    public long epoch() {
        return vacant ? 0 : engine.status().epoch();
    }

    public long publishedLoadId() {
        return vacant ? 0 : engine.status().publishedLoadId();
    }

    public long appliedDecree() {
        return vacant ? 0 : engine.status().appliedDecree();
    }

    public long durableDecree() {
        return vacant ? 0 : engine.status().knownDurableDecree();
    }
}

package dev.sluice.replica.storage;

import dev.sluice.common.time.Clock;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.epoch.EpochSnapshots;
import java.util.function.BiConsumer;

/**
 * Where a replica has its engine, which a checkpoint may replace, and the snapshots of it at epochs. What changes this runs on the
 * replica's loop.
 */
public final class EngineSlot {
    private final BiConsumer<Engine, EngineException> onDamage;
    private volatile Engine engine;
    private volatile Engine watched;
    private final EpochSnapshots epochs;
    private boolean vacant;

    /** @param onDamage hears of the damage that reads find, with the engine it was found in; any thread */
    public EngineSlot(Engine engine, Clock clock, BiConsumer<Engine, EngineException> onDamage) {
        this.epochs = new EpochSnapshots(clock);
        this.onDamage = onDamage;
        this.engine = engine;
        this.watched = new WatchedEngine(engine, damage -> onDamage.accept(engine, damage));
    }

    /** Any thread; a closed one while the slot is vacant. */
    public Engine engine() {
        return engine;
    }

    /** The same for whoever reads rows: damage that it finds is told. */
    public Engine watched() {
        return watched;
    }

    /** A checkpoint takes the engine's place; also after that failed: there is no engine to be used then. */
    public boolean isVacant() {
        return vacant;
    }

    void vacate() {
        vacant = true;
        epochs.clear();
    }

    void fill(Engine another) {
        engine = another;
        watched = new WatchedEngine(another, damage -> onDamage.accept(another, damage));
        vacant = false;
    }

    /** Any thread may read there. */
    public EpochSnapshots epochs() {
        return epochs;
    }

    /** The last that ended; 0 for none. */
    public long epoch() {
        return vacant ? 0 : engine.epoch();
    }

    public long publishedLoadId() {
        return vacant ? 0 : engine.publishedLoadId();
    }

    public long appliedDecree() {
        return vacant ? 0 : engine.appliedDecree();
    }

    public long durableDecree() {
        return vacant ? 0 : engine.durableDecree();
    }
}

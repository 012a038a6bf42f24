package dev.sluice.integration.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/** Makes the threads of a simulated disk slow or hung. At normal speed it changes nothing. */
final class DiskSpeed {
    private final World world;
    private final TaskGate gate = new TaskGate();
    private final List<Runnable> blockedTurns = new ArrayList<>();
    private long delayMs;
    private boolean blocksLoops;

    DiskSpeed(World world) {
        this.world = world;
    }

    Executor before(Executor threads) {
        return gate.before(task -> {
            if (delayMs == 0) {
                threads.execute(task);
            } else {
                world.time().schedule(delayMs, () -> threads.execute(task));
            }
        });
    }

    boolean blocksLoops() {
        return blocksLoops;
    }

    void runAfterHang(Runnable turn) {
        blockedTurns.add(turn);
    }

    void slowDown(long ms) {
        delayMs = ms;
    }

    /** With {@code andLoops}, the replicas' event loops hang too, as they do in a read of the engine. */
    void hang(boolean andLoops) {
        gate.close();
        blocksLoops = andLoops;
    }

    void recover() {
        delayMs = 0;
        blocksLoops = false;
        List<Runnable> turns = List.copyOf(blockedTurns);
        blockedTurns.clear();
        turns.forEach(Runnable::run);
        gate.open();
    }
}

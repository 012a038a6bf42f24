package dev.sluice.replica.storage;

import dev.sluice.common.Gpid;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.replication.RoleHost;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a replica's engine, and opens what lies in its place then. The slot is vacant meanwhile, and stays it if that fails. One
 * at a time; whoever takes the directory away waits for {@link #ended}.
 */
public final class EngineSwap {
    private static final Logger LOG = LoggerFactory.getLogger(EngineSwap.class);

    private final StorageServices services;
    private final Gpid gpid;
    private final EventLoop loop;
    private final ReplicaDirectory directory;
    private final EngineSlot slot;
    private final RoleHost replica;
    private volatile CompletableFuture<@Nullable Void> ended = CompletableFuture.completedFuture(null);

    /** Runs once nobody uses the old engine. */
    public interface Preparation {
        void run() throws IOException;
    }

    public EngineSwap(
            StorageServices services,
            Gpid gpid,
            EventLoop loop,
            ReplicaDirectory directory,
            EngineSlot slot,
            RoleHost replica) {
        this.services = services;
        this.gpid = gpid;
        this.loop = loop;
        this.directory = directory;
        this.slot = slot;
        this.replica = replica;
    }

    public boolean isUnderWay() {
        return !ended.isDone();
    }

    /** Done while none is under way; any thread. */
    public CompletableFuture<?> ended() {
        return ended;
    }

    /**
     * Begins one; on the loop. How it ended is heard there, unless the replica was closed meanwhile.
     *
     * @param complete works on the new engine before anybody else does, and may block
     * @param then hears of the new engine, which is in the slot, and what {@code complete} returned
     * @param failed hears why there is none
     */
    public <T> void begin(
            Preparation before, Function<Engine, T> complete, BiConsumer<Engine, T> then, Consumer<String> failed) {
        Engine old = slot.engine();
        slot.vacate();
        CompletableFuture<@Nullable Void> mine = new CompletableFuture<>();
        ended = mine;
        services.maintenance(directory.path()).execute(() -> {
            Runnable result;
            try {
                Engine opened = open(old, before);
                try {
                    T completed = complete.apply(opened);
                    result = () -> {
                        slot.fill(opened); // also if the replica was closed: it gives back what is there
                        if (!replica.isClosed()) {
                            then.accept(opened, completed);
                        }
                    };
                } catch (RuntimeException e) {
                    opened.close();
                    throw e;
                }
            } catch (IOException | RuntimeException e) {
                LOG.warn("{}: no engine can take the place of the one before", gpid, e);
                result = failure(failed, String.valueOf(e.getMessage()));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                result = failure(failed, "was given up");
            }
            Runnable tell = result;
            loop.execute(() -> {
                try {
                    tell.run();
                } finally {
                    mine.complete(null);
                }
            });
        });
    }

    private Runnable failure(Consumer<String> failed, String why) {
        return () -> {
            if (!replica.isClosed()) {
                failed.accept(why);
            }
        };
    }

    private Engine open(Engine old, Preparation before) throws IOException, InterruptedException {
        old.close();
        if (!services.awaitUnused(gpid, old)) {
            throw new IOException("the engine is still being read");
        }
        before.run();
        return services.engines().open(directory.engine(), directory.allowsBehind());
    }
}

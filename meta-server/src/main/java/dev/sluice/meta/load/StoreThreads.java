package dev.sluice.meta.load;

import dev.sluice.bulkload.work.KeyedThreadPool;
import dev.sluice.common.time.Daemons;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/** A bounded pool for each block store, of which each owner occupies only a few threads. */
public final class StoreThreads implements StoreExecutors, AutoCloseable {
    private static final int THREADS_PER_OWNER = 8;
    private static final int THREADS_PER_STORE = 256;

    private final Map<String, KeyedThreadPool> threads = new ConcurrentHashMap<>();

    @Override
    public Executor of(String store, String owner) {
        return threads.computeIfAbsent(store, StoreThreads::start).of(owner);
    }

    private static KeyedThreadPool start(String store) {
        AtomicInteger count = new AtomicInteger();
        return new KeyedThreadPool(
                task -> Daemons.create("manifests-" + store + "-" + count.incrementAndGet(), task),
                THREADS_PER_OWNER,
                THREADS_PER_STORE);
    }

    /** Shuts down all pools and interrupts blocked store calls. */
    @Override
    public void close() {
        threads.values().forEach(KeyedThreadPool::close);
    }
}

package dev.sluice.bulkload.work;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A one-shot cancellation signal. Thread-safe. */
public final class StopSignal {
    private final CountDownLatch stopped;
    private final Map<Object, Runnable> listeners;
    private final Runnable pause;

    public StopSignal() {
        this(new CountDownLatch(1), new LinkedHashMap<>(), () -> {});
    }

    private StopSignal(CountDownLatch stopped, Map<Object, Runnable> listeners, Runnable pause) {
        this.stopped = stopped;
        this.listeners = listeners;
        this.pause = pause;
    }

    StopSignal pausingWith(Runnable other) {
        return new StopSignal(stopped, listeners, other);
    }

    void pause() {
        pause.run();
    }

    /** Requests cancellation, and runs the registered listeners in the calling thread. */
    public void stop() {
        List<Runnable> toRun;
        synchronized (listeners) {
            stopped.countDown();
            toRun = new ArrayList<>(listeners.values());
            listeners.clear();
        }
        toRun.forEach(Runnable::run);
    }

    public boolean isStopped() {
        return stopped.getCount() == 0;
    }

    public void throwIfStopped() throws StoppedException {
        pause.run();
        if (isStopped()) {
            throw new StoppedException();
        }
    }

    /** Sleeps, but throws as soon as cancellation is requested. A thread interrupt counts as cancellation. */
    public void sleep(long ms) throws StoppedException {
        try {
            if (stopped.await(ms, TimeUnit.MILLISECONDS)) {
                throw new StoppedException();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoppedException();
        }
    }

    /**
     * Runs the listener on cancellation, or immediately if already canceled. Use it to abort operations that cannot poll this signal, such
     * as network reads. The listener must neither block nor throw.
     */
    public Registration onStop(Runnable listener) {
        synchronized (listeners) {
            if (!isStopped()) {
                Object key = new Object();
                listeners.put(key, listener);
                return () -> {
                    synchronized (listeners) {
                        listeners.remove(key);
                    }
                };
            }
        }
        listener.run();
        return () -> {};
    }

    /** A listener registration. Closing it removes the listener. */
    public interface Registration extends AutoCloseable {
        @Override
        void close();
    }
}

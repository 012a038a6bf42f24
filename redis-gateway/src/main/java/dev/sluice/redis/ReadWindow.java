package dev.sluice.redis;

import dev.sluice.common.time.EventLoop;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Bounds the pipelined reads that one worker has sent to each app. A sent read cannot be recalled, so a backlog must wait here, where it
 * is dropped if its client leaves. Confined to the worker's thread.
 */
final class ReadWindow {
    static final int READS_MAX = 4096;

    /** A batch with at most this many reads never waits. */
    private static final int FREE_READS = 8;

    /** A larger batch counts as this many reads, so that a few bulk readers cannot fill the window. */
    private static final int COUNTED_READS_MAX = 128;

    /** Lets smaller batches go first. */
    private static final long YIELDED_MS_PER_READ = 10;

    /** If no batch ends for this long, the running ones probably wait for an unavailable partition, and must not block the others. */
    private static final long STALL_MS = 500;

    /** A batch's place in the queue or in the window. */
    interface Place {
        Place NONE = () -> {};

        /** Must be called once, when the batch has ended or is no longer needed. */
        void leave();
    }

    private final EventLoop loop;
    private final Map<String, App> apps = new HashMap<>();
    private long lastId;

    ReadWindow(EventLoop loop) {
        this.loop = loop;
    }

    /**
     * Starts a batch, at once if it fits.
     *
     * @param yieldMs batches that arrive within this time go first
     */
    Place enter(String appName, int reads, long yieldMs, Runnable start) {
        if (reads <= FREE_READS) {
            start.run();
            return Place.NONE;
        }
        App app = apps.computeIfAbsent(appName, App::new);
        Entry entry = new Entry(Math.min(reads, COUNTED_READS_MAX), yieldMs, start);
        app.queue.add(entry);
        app.admit();
        return () -> app.leave(entry);
    }

    private final class Entry {
        final long id = ++lastId;
        final int reads;
        final long dueMs;
        final Runnable start;
        int stallsBefore;

        Entry(int reads, long yieldMs, Runnable start) {
            this.reads = reads;
            this.dueMs = loop.nowMs() + yieldMs + reads * YIELDED_MS_PER_READ;
            this.start = start;
        }
    }

    private final class App {
        private final String name;
        private final NavigableSet<Entry> queue = new TreeSet<>(
                Comparator.comparingLong((Entry entry) -> entry.dueMs).thenComparingLong(entry -> entry.id));
        private long readsMax = READS_MAX;

        /** Of the running batches that have started since the last stall. */
        private long reads;

        private int stalls;
        private boolean hasProgressed;
        private boolean isWatching;

        App(String name) {
            this.name = name;
        }

        void leave(Entry entry) {
            if (!queue.remove(entry)) {
                reads -= entry.stallsBefore == stalls ? entry.reads : 0;
                readsMax = READS_MAX;
                hasProgressed = true;
            }
            if (queue.isEmpty()) {
                admit();
            } else {
                // Deferred, because the waiting batches may belong to connections that close in the same turn.
                loop.execute(this::admit);
            }
        }

        void admit() {
            while (!queue.isEmpty() && reads < readsMax) {
                Entry next = queue.first();
                queue.remove(next);
                reads += next.reads;
                next.stallsBefore = stalls;
                next.start.run();
            }
            if (reads == 0) {
                apps.remove(name, this);
            } else if (!queue.isEmpty() && !isWatching) {
                isWatching = true;
                hasProgressed = false;
                loop.schedule(STALL_MS, this::checkProgress);
            }
        }

        /** The window doubles while nothing ends, so that even a long queue soon starts, and times out in time. */
        private void checkProgress() {
            isWatching = false;
            if (!hasProgressed && !queue.isEmpty()) {
                stalls++;
                reads = 0;
                readsMax *= 2;
            }
            admit();
        }
    }
}

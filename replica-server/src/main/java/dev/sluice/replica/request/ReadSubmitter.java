package dev.sluice.replica.request;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.Responder;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Hands reads to the read pool. A read that does not fit into the pool's queue fails with {@code ERR_BUSY}. */
interface ReadSubmitter {
    ReadSubmitter AT_ONCE = (pool, read, responder) -> {
        try {
            pool.execute(read);
        } catch (RejectedExecutionException e) {
            responder.fail(ErrorCode.ERR_BUSY);
        }
    };

    void submit(Executor pool, Runnable read, Responder<?> responder);

    /** Submits only a few parts of one request at a time, so that other requests do not queue behind all of them. Thread-safe. */
    final class FewAtATime implements ReadSubmitter {
        private final int runningMax;
        private final Queue<Part> waiting = new ArrayDeque<>();
        private int running;

        private record Part(Executor pool, Runnable read, Responder<?> responder) {}

        FewAtATime(int runningMax) {
            this.runningMax = runningMax;
        }

        @Override
        public void submit(Executor pool, Runnable read, Responder<?> responder) {
            Part part = new Part(pool, read, responder);
            synchronized (this) {
                if (running == runningMax) {
                    waiting.add(part);
                    return;
                }
                running++;
            }
            start(part);
        }

        private void start(@Nullable Part first) {
            for (Part part = first; part != null; part = onEnded()) {
                Runnable read = part.read();
                try {
                    part.pool().execute(() -> {
                        try {
                            read.run();
                        } finally {
                            start(onEnded());
                        }
                    });
                    return;
                } catch (RejectedExecutionException e) {
                    part.responder().fail(ErrorCode.ERR_BUSY);
                }
            }
        }

        /** Returns the part that takes the place of one that has ended. */
        private synchronized @Nullable Part onEnded() {
            Part next = waiting.poll();
            if (next == null) {
                running--;
            }
            return next;
        }
    }
}

package dev.sluice.replica.rpc;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.rpc.Responder;
import dev.sluice.common.time.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Helpers that move RPC replies to an event loop, and ensure that a failed handler still replies. */
public final class Replies {
    private Replies() {}

    /** Runs {@code handler} on the loop with either the reply or the failure. */
    public static <R> void handleOnLoop(
            CompletableFuture<R> reply, EventLoop loop, BiConsumer<@Nullable R, @Nullable Throwable> handler) {
        var _ = reply.whenComplete((answer, lost) -> loop.execute(() -> handler.accept(answer, lost)));
    }

    /** Wraps a task so that an exception fails {@code responder} with {@code ERR_UNKNOWN} before it is rethrown. */
    public static Runnable guarded(Responder<?> responder, Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                responder.fail(ErrorCode.ERR_UNKNOWN);
                throw e;
            }
        };
    }
}

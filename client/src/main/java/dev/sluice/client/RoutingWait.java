package dev.sluice.client;

import dev.sluice.common.ErrorCode;
import dev.sluice.common.time.EventLoop;
import java.util.concurrent.CompletableFuture;

/** Gets the routing table for an operation of several requests, with the timeout and the retries of a single request. */
final class RoutingWait implements Pauses.Paused {
    private final PartitionCall.Context context;
    private final long deadlineMs;
    private final CompletableFuture<Routing.Snapshot> result = new CompletableFuture<>();
    private int attempts;

    private RoutingWait(PartitionCall.Context context) {
        this.context = context;
        this.deadlineMs = context.loop().nowMs() + context.options().timeoutMs();
    }

    static CompletableFuture<Routing.Snapshot> start(PartitionCall.Context context) {
        Routing.Snapshot known = context.routing().currentOrNull();
        if (known != null) {
            return CompletableFuture.completedFuture(known);
        }
        RoutingWait wait = new RoutingWait(context);
        EventLoop.Timer deadline = context.loop().schedule(context.options().timeoutMs(), wait::onDeadline);
        FutureCallbacks.run(wait.result, (snapshot, failure) -> deadline.cancel());
        wait.resume();
        return wait.result;
    }

    @Override
    public void resume() {
        long delayMs = context.options().backoffMs(++attempts);
        FutureCallbacks.run(
                context.routing().current(deadlineMs - context.loop().nowMs()), (snapshot, failure) -> {
                    if (snapshot != null) {
                        result.complete(snapshot);
                    } else if (failure instanceof ClientException known
                            && context.routing().mayPass(known)
                            && context.interest().lasts()
                            && context.loop().nowMs() + delayMs < deadlineMs) {
                        context.pauses().pause(delayMs, this);
                    } else {
                        result.completeExceptionally(failure);
                    }
                });
    }

    @Override
    public void onClosed() {
        result.completeExceptionally(new ClientException(ErrorCode.ERR_NETWORK_FAILURE, "the client was closed"));
    }

    private void onDeadline() {
        result.completeExceptionally(new ClientException(
                ErrorCode.ERR_TIMEOUT,
                "no partition configuration was received from the meta servers "
                        + context.routing().metaServers() + " in "
                        + context.options().timeoutMs() + " ms"
                        + context.routing().explainOutage()));
    }
}

package dev.sluice.replica.request;

import dev.sluice.common.rpc.LimitExceededException;
import dev.sluice.common.time.Clock;
import java.util.function.BooleanSupplier;

/** Whether a client still waits for a read request, which it does until its timeout or the end of its connection. Thread-safe. */
final class ClientWait {
    private final BooleanSupplier isDisconnected;
    private final Clock clock;
    private final int timeoutMs;
    private final long arrivalMs;
    private volatile boolean isStarted;

    /** @param timeoutMs 0 if it is unknown */
    ClientWait(int timeoutMs, BooleanSupplier isDisconnected, Clock clock) {
        this.isDisconnected = isDisconnected;
        this.clock = clock;
        this.timeoutMs = timeoutMs;
        this.arrivalMs = clock.nowMs();
    }

    long leftMs() {
        return timeoutMs > 0 ? arrivalMs + timeoutMs - clock.nowMs() : Long.MAX_VALUE;
    }

    boolean isOver() {
        return leftMs() < 0 || isDisconnected.getAsBoolean();
    }

    /**
     * Whether a part of the request that leaves a queue is worth reading. A request does not start in the last tenth of its timeout: an
     * overloaded server would otherwise start every request just in time, and finish none in time.
     */
    boolean tryStart() {
        if (isOver() || (!isStarted && leftMs() < timeoutMs / 10)) {
            return false;
        }
        isStarted = true;
        return true;
    }

    LimitExceededException refusal() {
        return LimitExceededException.ofTimeout("the read could not finish within the request's timeout of " + timeoutMs
                + " ms: send fewer or smaller reads, or raise the timeout");
    }
}

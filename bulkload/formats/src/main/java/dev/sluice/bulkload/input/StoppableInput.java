package dev.sluice.bulkload.input;

import dev.sluice.bulkload.work.Futures;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.common.time.Daemons;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** A stream whose reads fail on a stop signal. A read from an idle pipe cannot be interrupted, so another thread waits for it. */
final class StoppableInput extends InputStream {
    private static final Executor WAITERS = Executors.newCachedThreadPool(Daemons.named("fileset-input"));

    private final InputStream input;
    private final StopSignal stop;

    StoppableInput(InputStream input, StopSignal stop) {
        this.input = input;
        this.stop = stop;
    }

    @Override
    public int read() throws IOException {
        if (stop.isStopped()) {
            throw stopped();
        }
        if (input.available() > 0) {
            return input.read();
        }
        CompletableFuture<Integer> next = new CompletableFuture<>();
        WAITERS.execute(() -> {
            try {
                next.complete(input.read());
            } catch (IOException | RuntimeException | Error e) {
                next.completeExceptionally(e);
            }
        });
        StopSignal.Registration registration = stop.onStop(() -> next.completeExceptionally(stopped()));
        try (registration) {
            return Futures.await(next);
        }
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        int first = read();
        if (first < 0) {
            return -1;
        }
        target[offset] = (byte) first;
        int ready = Math.min(length - 1, input.available());
        return ready == 0 ? 1 : 1 + Math.max(0, input.read(target, offset + 1, ready));
    }

    @Override
    public int available() throws IOException {
        return input.available();
    }

    @Override
    public void close() throws IOException {
        input.close();
    }

    private static InterruptedIOException stopped() {
        return new InterruptedIOException("stopped while reading");
    }
}

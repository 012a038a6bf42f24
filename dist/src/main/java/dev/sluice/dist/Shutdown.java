package dev.sluice.dist;

import java.util.concurrent.CountDownLatch;

/** Registers a JVM shutdown hook that stops a server on SIGTERM or Ctrl-C. */
final class Shutdown {
    private Shutdown() {}

    /** On a signal runs the action, then releases the latch that the main thread waits for. */
    static void onSignal(Runnable close, CountDownLatch ended) {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> {
                            close.run();
                            ended.countDown();
                        },
                        "shutdown"));
    }
}

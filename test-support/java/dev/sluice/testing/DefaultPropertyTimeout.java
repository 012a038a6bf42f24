package dev.sluice.testing;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;

/** Interrupts a try of a property after 10 minutes, because JUnit's default timeout does not cover jqwik. jqwik finds it as a service. */
public final class DefaultPropertyTimeout implements AroundTryHook {
    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored")
    public TryExecutionResult aroundTry(TryLifecycleContext context, TryExecutor attempt, List<Object> parameters) {
        Thread thread = Thread.currentThread();
        CompletableFuture<Boolean> isInTime = new CompletableFuture<>();
        isInTime.orTimeout(10, TimeUnit.MINUTES).exceptionally(timeout -> {
            thread.interrupt();
            return false;
        });
        try {
            return attempt.execute(parameters);
        } finally {
            isInTime.complete(true);
        }
    }
}

package dev.sluice.replica.engine.testing;

import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineCompaction;
import dev.sluice.replica.engine.EngineMaintenance;
import dev.sluice.replica.engine.EngineReader;
import dev.sluice.replica.engine.EngineStaging;
import dev.sluice.replica.engine.EngineStatus;
import dev.sluice.replica.engine.EngineWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;

/** An engine whose roles pass every call to a handler, so that a test can observe calls or inject faults. */
public record InterceptedEngine(
        Engine original,
        EngineReader reader,
        EngineStatus status,
        EngineWriter writer,
        EngineStaging staging,
        EngineMaintenance maintenance,
        EngineCompaction compaction)
        implements Engine {
    /** The handler's first argument is the original role, on which it may invoke the method. */
    public static Engine of(Engine original, InvocationHandler handler) {
        return new InterceptedEngine(
                original,
                intercept(EngineReader.class, original.reader(), handler),
                intercept(EngineStatus.class, original.status(), handler),
                intercept(EngineWriter.class, original.writer(), handler),
                intercept(EngineStaging.class, original.staging(), handler),
                intercept(EngineMaintenance.class, original.maintenance(), handler),
                intercept(EngineCompaction.class, original.compaction(), handler));
    }

    private static <T> T intercept(Class<T> type, T role, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        return handler.invoke(role, method, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    @Override
    public void close() {
        original.close();
    }

    @Override
    public boolean awaitClosed(long timeoutMs) throws InterruptedException {
        return original.awaitClosed(timeoutMs);
    }
}

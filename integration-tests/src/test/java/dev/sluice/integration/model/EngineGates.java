package dev.sluice.integration.model;

import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineException;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.mutation.Change.Publish;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Stops the publish of an app between the servers and their real engines, as a slow disk would. It changes no row and no result. */
final class EngineGates {
    private static final Set<String> ROLES = Set.of("reader", "writer", "staging", "maintenance");

    /** Bounds the wait for a write that cannot reach the engine, for example because the partition has no primary. */
    private static final long EVALUATION_WAIT_MS = 1_000;

    private static final long CLOSE_CHECK_MS = 50;

    private final Map<Integer, Gate> gates = new ConcurrentHashMap<>();
    private final Set<Integer> crashing = ConcurrentHashMap.newKeySet();

    /** The gate of one load or rollback. */
    static final class Gate {
        private final Stop stop;
        private final int primary;
        private final Runnable duringPublish;
        private final Set<Integer> arrived = ConcurrentHashMap.newKeySet();
        private final CountDownLatch opened = new CountDownLatch(1);
        private final AtomicBoolean isPublishing = new AtomicBoolean();
        private final CountDownLatch evaluated = new CountDownLatch(1);

        /** @param duringPublish sends a write, which the primary evaluates after the publish is committed and before it is applied */
        Gate(Stop stop, int primary, Runnable duringPublish) {
            this.stop = stop;
            this.primary = primary;
            this.duringPublish = duringPublish;
        }

        /** Only for the steps after the decision. */
        boolean isReached() {
            return arrived.size() == StoppableCluster.SERVERS;
        }

        void open() {
            opened.countDown();
        }

        private boolean holds(Stop step) {
            return stop == step && opened.getCount() > 0;
        }

        private void arrive(Stop step, int server) {
            if (holds(step)) {
                arrived.add(server);
            }
        }

        private void beforePublish(int server) throws InterruptedException {
            if (holds(Stop.COMMITTED)) {
                arrived.add(server);
                throw new EngineException(EngineException.Kind.BUSY, "the test holds the publish", null);
            }
            if (isPublishing.compareAndSet(false, true)) {
                duringPublish.run();
            }
            if (!evaluated.await(EVALUATION_WAIT_MS, TimeUnit.MILLISECONDS)) {
                evaluated.countDown();
            }
        }
    }

    void set(int appId, Gate gate) {
        gates.put(appId, gate);
    }

    void remove(int appId) {
        Gate gate = gates.remove(appId);
        if (gate != null) {
            gate.open();
        }
    }

    void removeAll() {
        gates.keySet().forEach(this::remove);
    }

    /** While it stops, the server flushes nothing, so it loses what a killed process loses. */
    void crash(int server, Runnable stop) {
        crashing.add(server);
        stop.run();
        crashing.remove(server);
    }

    EngineFactory decorate(int server, EngineFactory factory) {
        return proxy(EngineFactory.class, (method, arguments) -> {
            Object result = method.invoke(factory, arguments);
            if (result instanceof Engine engine) {
                // The directory of a replica begins with the id of its app.
                Path replica = Objects.requireNonNull(((Path) arguments[0]).getParent());
                int appId =
                        Integer.parseInt(String.valueOf(replica.getFileName()).split("\\.", -1)[0]);
                return new GatedEngine(server, appId, engine).wrap(Engine.class, engine);
            }
            return result;
        });
    }

    private final class GatedEngine {
        private final int server;
        private final int appId;
        private final Engine engine;
        private final Map<String, Object> roles = new ConcurrentHashMap<>();
        private volatile boolean isClosed;

        GatedEngine(int server, int appId, Engine engine) {
            this.server = server;
            this.appId = appId;
            this.engine = engine;
        }

        Object wrap(Class<?> type, Object target) {
            return proxy(type, (method, arguments) -> {
                if (ROLES.contains(method.getName())) {
                    Object role = method.invoke(target, arguments);
                    return roles.computeIfAbsent(method.getName(), name -> wrap(method.getReturnType(), role));
                }
                if (method.getName().equals("close")) {
                    isClosed = true;
                }
                Gate gate = gates.get(appId);
                if (method.getName().equals("flush")
                        && (crashing.contains(server) || (gate != null && gate.holds(Stop.UNFLUSHED)))) {
                    return engine.status().durableDecree();
                }
                return gate == null ? method.invoke(target, arguments) : pass(gate, target, method, arguments);
            });
        }

        private @Nullable Object pass(Gate gate, Object target, Method method, Object[] arguments)
                throws ReflectiveOperationException, InterruptedException {
            String name = method.getName();
            if (name.equals("preparationProgress") && gate.holds(Stop.PREPARED)) {
                return System.nanoTime(); // or the primary would give up on the preparation
            }
            boolean publishes = name.equals("publish")
                    && ((Publish) arguments[2]).loadId() > engine.status().publishedLoadId();
            if (publishes) {
                gate.beforePublish(server);
            }
            Object result = method.invoke(target, arguments);
            if (publishes) {
                gate.arrive(Stop.UNFLUSHED, server);
            } else if (name.equals("snapshot") && gate.isPublishing.get()) {
                gate.evaluated.countDown();
            } else if (name.equals("preparePublish")) {
                gate.arrive(Stop.PREPARED, server);
                while (gate.holds(Stop.PREPARED) && server == gate.primary && !isClosed) {
                    var _ = gate.opened.await(CLOSE_CHECK_MS, TimeUnit.MILLISECONDS);
                }
            }
            return result;
        }
    }

    private interface Call {
        @Nullable
        Object run(Method method, Object[] arguments) throws ReflectiveOperationException, InterruptedException;
    }

    private static <T> T proxy(Class<T> type, Call call) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        return call.run(method, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}

package dev.sluice.common.rpc;

import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.InetNameResolver;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Resolves host names with the system resolver on a separate thread pool, so that a slow DNS server does not block a network thread. IP
 * literals are resolved inline.
 */
final class HostNameResolver extends AddressResolverGroup<InetSocketAddress> {
    static final HostNameResolver OF_THE_SYSTEM =
            new HostNameResolver(name -> List.of(InetAddress.getAllByName(name)), threads());

    private static final int THREADS_MAX = 4;

    private final Lookup lookup;
    private final Executor threads;

    /** Resolves a name to at least one address; may block. */
    interface Lookup {
        List<InetAddress> addresses(String name) throws UnknownHostException;
    }

    HostNameResolver(Lookup lookup, Executor threads) {
        this.lookup = lookup;
        this.threads = threads;
    }

    private static Executor threads() {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                THREADS_MAX,
                THREADS_MAX,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory("sluice-host-names", true));
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    @Override
    protected AddressResolver<InetSocketAddress> newResolver(EventExecutor executor) {
        return new Resolver(executor).asAddressResolver();
    }

    private final class Resolver extends InetNameResolver {
        private Resolver(EventExecutor executor) {
            super(executor);
        }

        @Override
        protected void doResolve(String name, Promise<InetAddress> promise) {
            find(name, promise, () -> lookup.addresses(name).get(0));
        }

        @Override
        protected void doResolveAll(String name, Promise<List<InetAddress>> promise) {
            find(name, promise, () -> lookup.addresses(name));
        }

        private <T> void find(String name, Promise<T> promise, Finding<T> finding) {
            Runnable task = () -> {
                try {
                    promise.trySuccess(finding.find());
                } catch (UnknownHostException | RuntimeException e) {
                    promise.tryFailure(e);
                }
            };
            if (NetUtil.isValidIpV4Address(name) || NetUtil.isValidIpV6Address(name)) {
                task.run();
            } else {
                threads.execute(task);
            }
        }
    }

    private interface Finding<T> {
        T find() throws UnknownHostException;
    }
}

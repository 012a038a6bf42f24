package dev.sluice.common.security;

import dev.sluice.common.Internal;
import dev.sluice.common.security.ProviderChoice.HandshakeProvider;
import dev.sluice.common.time.Clock;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.handler.ssl.OpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;

/** The queue, providers and threads that the handshakes of a port share. Thread-safe. */
@Internal
public final class InboundHandshakes {
    /** Longer than most clients wait, because ending a slow handshake wastes its work, and a stalled one occupies nothing. */
    public static final long TIMEOUT_MS = 10_000;

    /**
     * Two for each network thread, on which BoringSSL signs. A thread serves its sockets only between such groups, and a new client needs
     * about eight passes. With larger groups and an RSA key, every client of a storm would time out.
     */
    static final int COMPUTING_MAX = Math.max(2, Runtime.getRuntime().availableProcessors());

    static final int ACCEPTS_PER_HANDSHAKE = 32;

    private final Supplier<ServerContexts> contexts;
    private final HandshakeQueue queue;
    private final ProviderChoice choice;
    private final Executor threads;

    InboundHandshakes(Supplier<ServerContexts> contexts, boolean asksForCertificates, Executor threads, Clock clock) {
        this.contexts = contexts;
        this.queue = new HandshakeQueue(COMPUTING_MAX, clock);
        this.choice = new ProviderChoice(asksForCertificates, clock);
        this.threads = threads;
    }

    /**
     * Makes a listener accept many more connections in each pass of its thread than can start their handshakes. A storm would otherwise wait
     * in the kernel's queue, which serves the oldest first.
     */
    public static RecvByteBufAllocator eagerAccepts() {
        // Netty's epoll listener mistakes each accept for a short read, and would stop after it.
        return new ServerChannelRecvByteBufAllocator()
                .respectMaybeMoreData(false)
                .maxMessagesPerRead(ACCEPTS_PER_HANDSHAKE * COMPUTING_MAX);
    }

    /**
     * Creates the first handler of an inbound connection, which replaces itself with an {@link SslHandler}.
     *
     * @param timeoutMs how long the client may take for its hello, and again for the rest. The time in the queue does not count
     */
    public ChannelHandler newGate(boolean certificateRequired, long timeoutMs, Consumer<Throwable> onFailure) {
        return new HandshakeGate(this, queue, certificateRequired, timeoutMs, onFailure);
    }

    public int waiting() {
        return queue.waiting();
    }

    /** The number of connections that were closed while they waited. */
    public long skipped() {
        return queue.skipped();
    }

    SslHandler newHandler(Channel channel, ClientHello hello, boolean isOverloaded) {
        HandshakeProvider provider = choice.choose(hello, isOverloaded);
        SslHandler handler =
                contexts.get().newHandler(provider != HandshakeProvider.JDK, task -> compute(channel, task));
        if (provider == HandshakeProvider.BORING_SSL_ON_TRIAL && handler.engine() instanceof OpenSslEngine) {
            handler.engine().setNeedClientAuth(true);
            handler.handshakeFuture().addListener(done -> {
                if (done.cause() instanceof SSLException && !(done.cause() instanceof SslHandshakeTimeoutException)) {
                    choice.onJdkNeeded();
                }
            });
        } else if (provider == HandshakeProvider.JDK) {
            handler.handshakeFuture().addListener(done -> {
                if (done.isSuccess()) {
                    List<X509Certificate> chain = Tls.peerChain(handler.engine().getSession());
                    if (chain.isEmpty() || !BoringSsl.verifies(chain)) {
                        choice.onJdkNeeded();
                    }
                }
            });
        }
        return handler;
    }

    private void compute(Channel channel, Runnable task) {
        queue.onComputing();
        threads.execute(() -> {
            try {
                if (channel.isActive()) {
                    task.run();
                }
            } finally {
                queue.onComputed();
            }
        });
    }
}

package dev.sluice.common.security;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/** The contexts for inbound connections with one version of the certificate files: the JDK's, and BoringSSL's if possible. Thread-safe. */
final class ServerContexts {
    private final SslContext jdk;
    private final String provider;
    private @Nullable SslContext boringSsl;

    private ServerContexts(SslContext jdk, @Nullable SslContext boringSsl, String provider) {
        this.jdk = jdk;
        this.boringSsl = boringSsl;
        this.provider = provider;
    }

    static ServerContexts ofJdk(SslContextBuilder builder) throws SSLException {
        return new ServerContexts(builder.sslProvider(SslProvider.JDK).build(), null, "JDK");
    }

    /** @param client a context for a trial handshake */
    static ServerContexts ofBoth(SslContextBuilder builder, String keyAlgorithm, SslContext client)
            throws SSLException {
        SslContext jdk = builder.sslProvider(SslProvider.JDK).build();
        Optional<String> unavailability = BoringSsl.findUnavailability();
        if (unavailability.isPresent()) {
            return new ServerContexts(jdk, null, "JDK, because " + unavailability.get());
        }
        if (!BoringSsl.signsWith(keyAlgorithm)) {
            return new ServerContexts(jdk, null, "JDK, because BoringSSL needs an RSA or EC key, not " + keyAlgorithm);
        }
        SSLEngine model = jdk.newEngine(ByteBufAllocator.DEFAULT);
        if (model.getWantClientAuth() && !List.of(model.getEnabledProtocols()).contains("TLSv1.3")) {
            return new ServerContexts(jdk, null, "JDK, because without TLS 1.3, BoringSSL accepts SHA-1 from clients");
        }
        try {
            return new ServerContexts(jdk, BoringSsl.serverContext(builder, model, client), "BoringSSL");
        } catch (SSLException e) {
            return new ServerContexts(
                    jdk, null, "JDK, because BoringSSL cannot use the key or a certificate: " + e.getMessage());
        }
    }

    String provider() {
        return provider;
    }

    SSLEngine newJdkEngine() {
        return jdk.newEngine(ByteBufAllocator.DEFAULT);
    }

    /** The handler must be added to a pipeline, which frees its native memory. */
    synchronized SslHandler newHandler(boolean prefersBoringSsl, Executor tasks) {
        if (!prefersBoringSsl || boringSsl == null) {
            return jdk.newHandler(ByteBufAllocator.DEFAULT, tasks);
        }
        SslHandler handler = boringSsl.newHandler(ByteBufAllocator.DEFAULT, tasks);
        // By its own order of groups, BoringSSL would ask for a second hello, and sign outside the queue's bound.
        SSLParameters clientsOrder = new SSLParameters();
        clientsOrder.setUseCipherSuitesOrder(false);
        clientsOrder.setWantClientAuth(handler.engine().getWantClientAuth());
        handler.engine().setSSLParameters(clientsOrder);
        return handler;
    }

    /** Frees the native context as soon as its last connection has closed. Later handlers use the JDK. */
    synchronized void release() {
        ReferenceCountUtil.release(boringSsl);
        boringSsl = null;
    }
}

package dev.sluice.common.security;

import dev.sluice.common.Internal;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCertificateCompressionConfig;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.RSAKeyGenParameterSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** What the native TLS provider can do. Its handshakes take a tenth of the JDK's CPU time, but it supports fewer kinds of key. */
@Internal
public final class BoringSsl {
    /** By their numbers in a hello. */
    static final Map<Integer, String> GROUPS = Map.of(29, "x25519", 23, "secp256r1", 24, "secp384r1", 25, "secp521r1");

    private static final Set<String> SIGNATURES =
            Set.of("SHA256withECDSA", "SHA384withECDSA", "SHA256withRSA", "SHA384withRSA", "SHA512withRSA");
    private static final Set<Integer> CURVE_BITS = Set.of(256, 384);
    private static final Set<Integer> RSA_BITS = Set.of(2048, 3072, 4096);
    private static final int DIGITAL_SIGNATURE = 0;

    /** BoringSSL cannot disable this suite of TLS 1.3, and Netty logs every attempt to. */
    static final String FIXED_CIPHER_SUITE = "TLS_CHACHA20_POLY1305_SHA256";

    private BoringSsl() {}

    /** Loads the library, and returns the reason if this process cannot use it. */
    public static Optional<String> findUnavailability() {
        if (!OpenSsl.isAvailable()) {
            return Optional.of("BoringSSL is not available: "
                    + OpenSsl.unavailabilityCause().getMessage());
        }
        try {
            return Optional.of(String.join(", ", JdkRestrictions.findForbidden()))
                    .filter(names -> !names.isEmpty())
                    .map(names -> "the JVM's jdk.tls.* properties forbid what BoringSSL would accept: " + names);
        } catch (GeneralSecurityException | SSLException e) {
            return Optional.of("the JVM's jdk.tls.* properties cannot be applied to BoringSSL: " + e.getMessage());
        }
    }

    /** Whether BoringSSL can serve both TLS 1.2 and 1.3 with this kind of key. Ed25519 works only in 1.3. */
    static boolean signsWith(String keyAlgorithm) {
        return keyAlgorithm.equals("RSA") || keyAlgorithm.equals("EC");
    }

    /** Whether BoringSSL is certain to ask a client for this chain, and to verify it like the JDK. Does not load the library. */
    static boolean verifies(List<X509Certificate> chain) {
        boolean[] usages = chain.get(0).getKeyUsage();
        return (usages == null || usages[DIGITAL_SIGNATURE])
                && chain.stream()
                        .allMatch(each -> SIGNATURES.contains(each.getSigAlgName()) && isCommon(each.getPublicKey()));
    }

    private static boolean isCommon(PublicKey key) {
        if (key instanceof RSAPublicKey rsa) {
            return rsa.getAlgorithm().equals("RSA")
                    && RSA_BITS.contains(rsa.getModulus().bitLength())
                    && rsa.getPublicExponent().equals(RSAKeyGenParameterSpec.F4);
        }
        return key instanceof ECPublicKey ec
                && CURVE_BITS.contains(ec.getParams().getOrder().bitLength());
    }

    /**
     * Builds a context with the protocols and cipher suites of the JDK's engine {@code model}.
     *
     * @param client sends a trial hello, because BoringSSL reads the key and the certificates only in a handshake
     * @throws SSLException if BoringSSL cannot use the files
     */
    static SslContext serverContext(SslContextBuilder builder, SSLEngine model, SslContext client) throws SSLException {
        boolean verifiesClients = model.getWantClientAuth();
        SslContext context = builder.sslProvider(SslProvider.OPENSSL)
                .protocols(model.getEnabledProtocols())
                .ciphers(Stream.concat(Stream.of(model.getEnabledCipherSuites()), Stream.of(FIXED_CIPHER_SUITE))
                        .filter(OpenSsl::isCipherSuiteAvailable)
                        .toList())
                .option(
                        OpenSslContextOption.GROUPS,
                        GROUPS.values().stream().sorted().toArray(String[]::new))
                // Netty would compress the same certificate again in each handshake.
                .option(
                        OpenSslContextOption.CERTIFICATE_COMPRESSION_ALGORITHMS,
                        OpenSslCertificateCompressionConfig.newBuilder().build())
                // The JDK verifies the chains, which takes too long for a network thread.
                .option(OpenSslContextOption.USE_TASKS, verifiesClients)
                .build();
        if (!verifiesClients) {
            ((OpenSslSessionContext) context.sessionContext()).setTicketKeys(); // resumption in TLS 1.2 too
        }
        EmbeddedChannel asking = new EmbeddedChannel(client.newHandler(ByteBufAllocator.DEFAULT));
        EmbeddedChannel answering = new EmbeddedChannel(context.newHandler(ByteBufAllocator.DEFAULT));
        try {
            answering.writeInbound(asking.<Object>readOutbound());
            return context;
        } catch (DecoderException e) {
            ReferenceCountUtil.release(context);
            throw new SSLException(HandshakeFailures.describe(e), e);
        } finally {
            asking.finishAndReleaseAll();
            answering.finishAndReleaseAll();
        }
    }
}

package dev.sluice.common.security;

import dev.sluice.common.Internal;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts failed TLS handshakes, and logs each peer and cause once a minute, up to a limit, so that retries cannot flood the log. */
@Internal
public final class HandshakeFailures {
    private static final Logger LOG = LoggerFactory.getLogger(HandshakeFailures.class);
    private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int LINES_PER_PERIOD = 30;
    private static final int CAUSE_CHARS_MAX = 500;
    private static final Pattern CERTIFICATE_ALERT =
            Pattern.compile("Received fatal alert: (\\w*certificate|unknown_ca)");
    /** The JDK starts its messages with the alert's name, which BoringSSL does not. */
    private static final Pattern ALERT_PREFIX = Pattern.compile("^\\([a-z_]+\\) ");

    static final String TOO_MANY_KEY_UPDATES = "TOO_MANY_KEY_UPDATES";

    private final LongAdder count = new LongAdder();
    private final Set<String> logged = new HashSet<>();
    private long periodStartNanos = System.nanoTime();

    HandshakeFailures() {}

    public long count() {
        return count.sum();
    }

    public void addIncoming(@Nullable SocketAddress remote, @Nullable SocketAddress local, String cause) {
        String peer = remote instanceof InetSocketAddress address ? address.getHostString() : "an unknown peer";
        add("from " + peer + (local instanceof InetSocketAddress own ? " on port " + own.getPort() : ""), cause);
    }

    public void addOutgoing(String target, String cause) {
        add("with " + target, cause);
    }

    private void add(String connection, String cause) {
        count.increment();
        if (isNew(connection + cause)) {
            LOG.warn("TLS handshake {} failed: {} ({} failed since startup)", connection, cause, count.sum());
        }
    }

    private synchronized boolean isNew(String failure) {
        long now = System.nanoTime();
        if (now - periodStartNanos >= PERIOD_NANOS) {
            periodStartNanos = now;
            logged.clear();
        }
        return logged.size() < LINES_PER_PERIOD && logged.add(failure);
    }

    /** Describes why a handshake failed, in one line: parts of the message come from the peer. */
    public static String describe(Throwable failure) {
        String text = ALERT_PREFIX.matcher(String.valueOf(failure.getMessage())).replaceFirst("");
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ClosedChannelException) {
                return "the peer closed the connection; it may have rejected the certificate, or have TLS off";
            } else if (cause.getClass().getSimpleName().equals("NotSslRecordException")) { // Ratis shades its Netty
                return "the peer does not use TLS";
            } else if (cause instanceof CertificateExpiredException) {
                return "the peer's certificate has expired (" + cause.getMessage() + ")";
            } else if (cause instanceof CertificateNotYetValidException) {
                return "the peer's certificate is not yet valid (" + cause.getMessage() + ")";
            } else if (text.contains("General OpenSslEngine problem")) {
                text = String.valueOf(cause.getMessage());
            }
        }
        if (text.contains("Insufficient buffer remaining for AEAD cipher fragment (2)")) {
            // OpenSSL sends this alert unencrypted, which the JDK cannot read.
            return "the peer aborted the handshake; it may not trust this server's certificate";
        }
        if (text.contains(TOO_MANY_KEY_UPDATES)) {
            return "the client repeated its key update (JDK-8329548), so BoringSSL closed the connection;"
                    + " to avoid that, add -Dio.netty.handler.ssl.noOpenSsl=true to this server's SLUICE_JAVA_OPTIONS";
        }
        if (text.contains("PKIX path building failed")) {
            return "the peer's certificate is not signed by a trusted CA";
        }
        if (text.contains("PEER_DID_NOT_RETURN_A_CERTIFICATE")) {
            return "Empty client certificate chain"; // the JDK's message
        }
        String line =
                text.substring(0, Math.min(text.length(), CAUSE_CHARS_MAX)).replaceAll("\\p{Cntrl}", " ");
        if (CERTIFICATE_ALERT.matcher(line).find()) {
            line = "the peer refused this process's certificate, or received none from a CA that it trusts: " + line;
        }
        return line.contains("Received fatal alert") || line.contains("_ALERT_")
                ? line + "; the peer's log has the reason"
                : line;
    }

    /** In TLS 1.3 a client finishes its handshake first, and learns from a later read that its certificate was rejected. */
    public static Optional<Throwable> findIn(Throwable error) {
        for (Throwable cause = error; cause != null; cause = cause.getCause()) {
            if (cause instanceof SSLHandshakeException
                    || (cause instanceof SSLException && isAboutCertificate(cause))) {
                return Optional.of(cause);
            }
        }
        return Optional.empty();
    }

    /** Whether either side has refused the other's certificate, which shows that the peer is running. */
    public static boolean isAboutCertificate(@Nullable Throwable error) {
        return error != null
                && (error instanceof CertificateException
                        || CERTIFICATE_ALERT
                                .matcher(String.valueOf(error.getMessage()))
                                .find()
                        || isAboutCertificate(error.getCause()));
    }
}

package dev.sluice.common.security;

import dev.sluice.common.Internal;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/** Extracts the name of a connection's peer: the common name (CN) of its certificate. */
@Internal
public final class PeerName {
    /** The name of an unauthenticated peer. */
    public static final String NOBODY = "";

    private PeerName() {}

    /** Returns the peer's name. The TLS handshake, if any, must have completed. */
    public static String of(ChannelPipeline pipeline) {
        SslHandler tls = pipeline.get(SslHandler.class);
        return tls == null ? NOBODY : of(tls.engine().getSession());
    }

    public static String of(SSLSession session) {
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate shown ? of(shown) : NOBODY;
        } catch (SSLPeerUnverifiedException e) {
            return NOBODY; // the client has no certificate
        }
    }

    /** A name with control characters, which could garble the log, is treated as unauthenticated. */
    static String of(X509Certificate certificate) {
        try {
            List<Rdn> parts = new LdapName(certificate.getSubjectX500Principal().getName()).getRdns();
            for (int i = parts.size() - 1; i >= 0; i--) {
                if (parts.get(i).getType().equalsIgnoreCase("CN")) {
                    String name = String.valueOf(parts.get(i).getValue()).strip();
                    return name.chars().anyMatch(Character::isISOControl) ? NOBODY : name;
                }
            }
            return NOBODY;
        } catch (InvalidNameException e) {
            return NOBODY;
        }
    }
}

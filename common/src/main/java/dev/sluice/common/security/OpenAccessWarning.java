package dev.sluice.common.security;

import dev.sluice.common.HostPort;
import dev.sluice.common.Internal;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns at startup if a server is reachable from the network without authentication. */
@Internal
public final class OpenAccessWarning {
    private static final Logger LOG = LoggerFactory.getLogger(OpenAccessWarning.class);

    private OpenAccessWarning() {}

    public static void warn(String listenIp, HostPort address, ServerTlsMode tls, AccessRules access) {
        if (isOpen(listenIp, tls, access)) {
            LOG.warn(
                    "No authentication is required: anyone who can reach {} can read, write and administer. See docs/security.md",
                    address);
        }
    }

    /** True if the host is not a loopback address and neither access control nor client certificates are enforced. */
    static boolean isOpen(String host, ServerTlsMode tls, AccessRules access) {
        boolean closed = access.on() || (tls.required() && tls.certificateRequired());
        return !closed && !isLoopback(host);
    }

    private static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false; // binding will report the error
        }
    }
}

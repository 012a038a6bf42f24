package dev.sluice.common.security;

import dev.sluice.common.Internal;
import dev.sluice.common.config.Config;
import dev.sluice.common.net.ServerAddress;
import java.util.List;
import java.util.Set;

/**
 * What a server's configuration demands of its certificate.
 *
 * @param listedHost the host by which {@code server_list} names this server; its IP address if it is not listed
 * @param betweenServers whether servers connect to each other with TLS. Otherwise only clients see the certificate, and they may trust
 *     another CA or expect another name
 * @param serverUsers the common names that access control accepts as servers; empty if all have this server's name
 */
@Internal
public record CertificateUse(
        ServerAddress address,
        String listedHost,
        boolean betweenServers,
        boolean accessControl,
        List<String> serverUsers) {
    /** False if access control treats this common name as a client's. */
    boolean mayBeServer(String name, String ownName) {
        return !accessControl
                || AccessRules.has(serverUsers.isEmpty() ? Set.of(ownName) : Set.copyOf(serverUsers), name);
    }

    public static CertificateUse ofServer(Config config, ServerAddress address, String listedHost) {
        return new CertificateUse(
                address,
                listedHost,
                List.of("used", "required").contains(config.get(SecurityOptions.TLS)),
                config.get(SecurityOptions.ACCESS_CONTROL),
                config.get(SecurityOptions.SERVERS));
    }
}

package dev.sluice.common.security;

import dev.sluice.common.config.ConfigException;
import dev.sluice.common.net.HostNames;
import dev.sluice.common.net.ServerAddress;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509TrustManager;

/** Finds, before a certificate is used, the reasons for which peers would reject it. */
final class CertificateCheck {
    private final TlsSettings settings;
    private final Path file;
    private final X509Certificate own;
    private final List<X509Certificate> chain;
    private final List<X509Certificate> trusted;
    /** From the certificate to its trusted CA, if there is one. */
    private final List<X509Certificate> path;

    CertificateCheck(TlsSettings settings, Path file, List<X509Certificate> chain, List<X509Certificate> trusted) {
        this.settings = settings;
        this.file = file;
        this.own = chain.get(0);
        this.chain = chain;
        this.trusted = trusted;
        this.path = Certificates.path(own, chain, trusted);
    }

    /** The first expiry among the certificate and its issuers. */
    Instant validUntil() {
        return (isTrusted() ? path : List.of(own))
                .stream()
                        .map(Certificates::validUntil)
                        .min(Comparator.naturalOrder())
                        .orElseThrow();
    }

    /** Checks a client's certificate, whose CA only the servers need to trust. Throws a {@link ConfigException} if it is unusable. */
    void requireUsableByClient(Instant now) {
        requireValid(own, now);
        if (!Certificates.isIssuedBy(own, own) && !Certificates.allows(own, Certificates.CLIENT_AUTH)) {
            throw new ConfigException(lacks("clientAuth", "servers reject it"));
        }
    }

    void requireUsableByListener(Instant now) {
        requireValid(own, now);
        if (!Certificates.isIssuedBy(own, own) && !Certificates.allows(own, Certificates.SERVER_AUTH)) {
            throw new ConfigException(lacks("serverAuth", "clients reject it"));
        }
    }

    /**
     * Checks a server's certificate. Throws a {@link ConfigException} if it is unusable as configured.
     *
     * @return the problems that do not matter in this configuration yet
     */
    List<String> requireUsableByServer(CertificateUse use, X509TrustManager trust, HostNames names, Instant now) {
        (isTrusted() ? path : List.of(own)).forEach(certificate -> requireValid(certificate, now));
        // Peers do not check the usages of a certificate that they trust directly.
        boolean pinned = trusted.contains(own);
        if (!pinned && !Certificates.allows(own, Certificates.SERVER_AUTH)) {
            throw new ConfigException(lacks("serverAuth", "clients reject it"));
        }
        List<String> problems = new ArrayList<>();
        if (!pinned && !Certificates.allows(own, Certificates.CLIENT_AUTH)) {
            problems.add(lacks("clientAuth", "other servers reject this server's TLS connections"));
        } else {
            findDistrust(trust).ifPresent(problems::add);
        }
        findWrongHost(use, names).ifPresent(problems::add);
        if (use.betweenServers() && !problems.isEmpty()) {
            throw new ConfigException(String.join("; ", problems));
        }
        problems.replaceAll(problem -> problem + ", before you set tls = used");
        if (settings.serverName().isEmpty()
                && problems.isEmpty()
                && !Certificates.isFor(own, use.address().ip())
                && use.address().metaServers().stream()
                        .noneMatch(entry -> HostNames.isName(entry.listed().host()))) {
            problems.add(subject() + " is not for " + use.address().ip()
                    + ", so only peers that are configured with host names accept it:"
                    + " write server_list and the clients' meta servers with names");
        }
        if (use.accessControl() && !use.serverUsers().isEmpty() && !isServerUser(use)) {
            problems.add(subject() + " has a common name that is not in " + SecurityOptions.SERVERS
                    + ", so other servers deny its requests: add '" + PeerName.of(own) + "' on all servers");
        }
        return problems;
    }

    /** Throws a {@link ConfigException} if the running servers would not accept the replacement's common name as a server's. */
    void requireSameUser(CertificateUse use, String previousName) {
        if (use.accessControl() && !PeerName.of(own).equals(previousName) && !isServerUser(use)) {
            throw new ConfigException(subject() + " changes the common name from '" + previousName
                    + "', so other servers would deny its requests: first list both names in "
                    + SecurityOptions.SERVERS + " on all servers");
        }
    }

    private boolean isServerUser(CertificateUse use) {
        return use.serverUsers().contains(PeerName.of(own)) || use.serverUsers().contains(AccessRules.EVERYBODY);
    }

    private boolean isTrusted() {
        return trusted.contains(path.get(path.size() - 1));
    }

    private void requireValid(X509Certificate certificate, Instant now) {
        String which = certificate.equals(own)
                ? subject()
                : (trusted.contains(certificate) ? settings.trusted() + ": the CA" : file + ": the intermediate")
                        + " certificate of "
                        + certificate.getSubjectX500Principal().getName();
        if (now.isAfter(Certificates.validUntil(certificate))) {
            throw new ConfigException(which + " expired at " + Certificates.validUntil(certificate) + ": renew it");
        }
        if (now.isBefore(Certificates.validFrom(certificate))) {
            throw new ConfigException(which + " is not yet valid: its validity starts at "
                    + Certificates.validFrom(certificate) + "; wait until then, or correct this machine's clock");
        }
    }

    /** Lets the trust manager decide, as it does in a handshake. */
    private Optional<String> findDistrust(X509TrustManager trust) {
        X509Certificate[] sent = chain.toArray(new X509Certificate[0]);
        try {
            trust.checkServerTrusted(sent, "UNKNOWN"); // the key exchange of TLS 1.3
            trust.checkClientTrusted(sent, own.getPublicKey().getAlgorithm());
            return Optional.empty();
        } catch (CertificateException e) {
            String missing = path.get(path.size() - 1).getIssuerX500Principal().getName();
            return Optional.of(
                    isTrusted()
                            ? subject() + " fails verification (" + e.getMessage() + "): reissue it"
                            : subject() + " is not signed by a CA in " + settings.trusted() + " (tls_trusted): add "
                                    + missing
                                    + " to that file, or to the certificate file if it is an intermediate CA");
        }
    }

    private Optional<String> findWrongHost(CertificateUse use, HostNames names) {
        String expected = settings.serverName();
        if (!expected.isEmpty()) {
            return Certificates.isFor(own, expected)
                    ? Optional.empty()
                    : Optional.of(notFor(expected, "the tls_server_name"));
        }
        ServerAddress address = use.address();
        if (HostNames.isName(use.listedHost()) && !Certificates.isFor(own, use.listedHost())) {
            return Optional.of(notFor(use.listedHost(), "this server's name in server_list"));
        }
        if (Certificates.isFor(own, address.ip()) || HostNames.isName(use.listedHost())) {
            return Optional.empty();
        }
        boolean named = HostNames.isName(address.host());
        if (address.names().isEmpty() || (named && !Certificates.isFor(own, address.host()))) {
            return Optional.of(notFor(address.host(), "this server's host"));
        }
        // Peers know only the address, not this server's configured name.
        if (ServerVerifier.findName(own, address.ip(), List.of(), names).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                named
                        ? subject() + " matches " + address.host() + " only by a wildcard or its common name, which"
                                + " peers verify by a reverse lookup of " + address.ip() + ": add that DNS record, set"
                                + " tls_server_name, or reissue it with DNS:" + address.host()
                        : notFor(address.host(), "this server's host"));
    }

    private String notFor(String host, String role) {
        return subject() + " is not for " + host + ", which is " + role + "; it has " + Certificates.describeNames(own)
                + ": reissue it with " + (HostNames.isName(host) ? "DNS:" : "IP:") + host + " in subjectAltName";
    }

    private String lacks(String usage, String consequence) {
        return subject() + " lacks the extended key usage " + usage + ", so " + consequence + ": reissue it with "
                + usage;
    }

    private String subject() {
        return file + ": the certificate of " + own.getSubjectX500Principal().getName();
    }
}

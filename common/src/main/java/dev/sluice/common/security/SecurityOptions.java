package dev.sluice.common.security;

import dev.sluice.common.config.Option;
import dev.sluice.common.config.Options;
import java.util.List;

/** The TLS, authentication and authorization options of every server. */
public final class SecurityOptions {
    public static final Option<String> TLS = Options.choice("security", "tls", "off", "accepted", "used", "required")
            .defaultValue("off")
            .doc(
                    "accepted: connections may come with TLS; used: this server makes its own with it too; required: others are "
                            + "closed. A running cluster goes from one to the next, on all servers each time.");

    public static final Option<String> CERTIFICATE = Options.string("security", "tls_certificate")
            .defaultValue("")
            .doc(
                    "PEM file with this server's certificate, and behind it those that lead to its authority. It is read again "
                            + "when it changes, as the next two are.");

    public static final Option<String> KEY = Options.string("security", "tls_key")
            .defaultValue("")
            .doc("PEM file with the key of that certificate, PKCS#8 without a password.");

    public static final Option<String> TRUSTED = Options.string("security", "tls_trusted")
            .defaultValue("")
            .doc("PEM file with the authorities whose certificates are believed, of servers and of clients.");

    public static final Option<String> SERVER_NAME = Options.string("security", "tls_server_name")
            .defaultValue("")
            .doc("Name that the certificates of all servers have; empty: each has the address of its server.");

    public static final Option<Boolean> CERTIFICATE_REQUIRED = Options.bool(
                    "security", "tls_client_certificate_required")
            .defaultValue(false)
            .doc("Who connects with TLS has to show a certificate.");

    public static final Option<Boolean> ACCESS_CONTROL = Options.bool("security", "enable_acl")
            .defaultValue(false)
            .doc(
                    "Everybody may do only what the next options and the app envs replica_access_controller.* say. Names are those "
                            + "(CN) of certificates.");

    public static final Option<List<String>> SERVERS = Options.list("security", "servers")
            .defaultValue(List.of())
            .doc("Names of the servers of this cluster; empty: all have the name of this one.");

    public static final Option<List<String>> ADMINISTRATORS = Options.list("security", "super_users")
            .defaultValue(List.of())
            .doc("They may do everything, remote commands and fault points too.");

    public static final Option<List<String>> OPERATORS = Options.list("security", "operators")
            .defaultValue(List.of())
            .doc(
                    "They may change all apps, run loads and move replicas. They read and write no rows, but say who does.");

    public static final Option<List<String>> OBSERVERS = Options.list("security", "observers")
            .defaultValue(List.of("*"))
            .doc(
                    "They may see apps, servers, options and meters, over HTTP too; *: everybody, without a name as well.");

    public static final Option<Integer> STRANGERS_MAX = Options.integer("security", "unnamed_connections_max")
            .defaultValue(500)
            .range(1, 1_000_000)
            .doc(
                    "With enable_acl: connections at a time from those who have shown no certificate. Their requests may have "
                            + "1 MiB.");

    public static final Option<Boolean> NAME_REQUIRED = Options.bool("security", "mandatory_auth")
            .defaultValue(false)
            .doc("With enable_acl: those who have not shown who they are may do nothing at all.");

    public static final Option<Boolean> KERBEROS = Options.bool("security", "enable_auth")
            .defaultValue(false)
            .doc("With enable_acl: clients may show who they are by Kerberos, as those of Pegasus do.");

    public static final Option<String> PRINCIPAL = Options.string("security", "krb5_principal")
            .defaultValue("")
            .doc("Whom clients have tickets for: service/host@REALM.");

    public static final Option<String> KEYTAB =
            Options.string("security", "krb5_keytab").defaultValue("").doc("File with the keys of that principal.");

    private SecurityOptions() {}
}

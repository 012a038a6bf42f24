package dev.sluice.shell.cli;

import dev.sluice.client.ClientOptions;
import dev.sluice.common.security.TlsSettings;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** TLS options for commands that connect to a cluster. Each option defaults to an environment variable. */
public final class TlsArguments {
    @Option(
            names = "--tls-trusted",
            paramLabel = "FILE",
            description = "Connect with TLS: PEM file with the trusted CA certificates "
                    + "(default: $SLUICE_TLS_TRUSTED; if neither is set, TLS is off).")
    private @Nullable Path trusted = pathInVariable("SLUICE_TLS_TRUSTED");

    @Option(
            names = "--tls-certificate",
            paramLabel = "FILE",
            description = "PEM file with the client certificate (default: $SLUICE_TLS_CERTIFICATE).")
    private @Nullable Path certificate = pathInVariable("SLUICE_TLS_CERTIFICATE");

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description =
                    "PEM file with the client's private key (default: $SLUICE_TLS_KEY, then the certificate file).")
    private @Nullable Path key = pathInVariable("SLUICE_TLS_KEY");

    @Option(
            names = "--tls-server-name",
            paramLabel = "NAME",
            description = "Name to expect in all server certificates, instead of each server's address "
                    + "(default: $SLUICE_TLS_SERVER_NAME).")
    private @Nullable String serverName = System.getenv("SLUICE_TLS_SERVER_NAME");

    /** Picocli's own lookup of a default would interpret {@code $} in the variable's value. */
    private static @Nullable Path pathInVariable(String name) {
        String path = System.getenv(name);
        return path == null ? null : Path.of(path);
    }

    /** Adds the TLS settings to the options. Throws {@link IllegalArgumentException} for an invalid combination of arguments. */
    public ClientOptions addTo(ClientOptions options) {
        Path authorities = trusted;
        Path shown = certificate;
        Path keyOfShown = key == null ? shown : key;
        if (shown == null && key != null) {
            throw new IllegalArgumentException("--tls-key requires --tls-certificate");
        }
        if (authorities == null) {
            if (shown != null || serverName != null) {
                throw new IllegalArgumentException(
                        "the other TLS options require --tls-trusted FILE, which enables TLS");
            }
            return options;
        }
        TlsSettings settings = TlsSettings.trusting(authorities).expecting(serverName == null ? "" : serverName);
        return options.withTls(shown == null || keyOfShown == null ? settings : settings.as(shown, keyOfShown));
    }
}

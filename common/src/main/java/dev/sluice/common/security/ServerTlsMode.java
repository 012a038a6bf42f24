package dev.sluice.common.security;

import dev.sluice.common.Internal;
import dev.sluice.common.config.Config;
import dev.sluice.common.config.ConfigException;
import dev.sluice.common.config.Option;
import dev.sluice.common.net.HostNames;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS mode of a server.
 *
 * @param tls null if TLS is off
 * @param used whether outbound connections use TLS
 * @param required whether inbound plaintext connections are closed
 * @param certificateRequired whether TLS clients must present a certificate
 */
@Internal
public record ServerTlsMode(@Nullable Tls tls, boolean used, boolean required, boolean certificateRequired) {
    private static final Logger LOG = LoggerFactory.getLogger(ServerTlsMode.class);

    /** Without TLS. */
    public static final ServerTlsMode OFF = new ServerTlsMode(null, false, false, false);

    /** Reads the mode from the {@link SecurityOptions}. Throws {@link ConfigException} if a file cannot be used. */
    public static ServerTlsMode of(Config config, CertificateUse use) {
        String mode = config.get(SecurityOptions.TLS);
        if (mode.equals("off")) {
            return OFF;
        }
        Tls tls = Tls.ofServer(settings(config), use, HostNames.SYSTEM);
        LOG.info("TLS provider: {}", tls.provider());
        tls.warnings().forEach(LOG::warn);
        boolean required = mode.equals("required");
        return new ServerTlsMode(
                tls, required || mode.equals("used"), required, config.get(SecurityOptions.CERTIFICATE_REQUIRED));
    }

    /** Returns the TLS contexts for outbound connections; null if they are plaintext. */
    public @Nullable Tls forOwnConnections() {
        return used ? tls : null;
    }

    /** Reads the server's PEM paths from the {@link SecurityOptions}. Throws {@link ConfigException} if one is not set. */
    public static TlsSettings settings(Config config) {
        Path trusted = path(config, SecurityOptions.TRUSTED);
        Path certificate = path(config, SecurityOptions.CERTIFICATE);
        String key = config.get(SecurityOptions.KEY);
        return TlsSettings.trusting(trusted)
                .as(certificate, key.isEmpty() ? certificate : Path.of(key))
                .expecting(config.get(SecurityOptions.SERVER_NAME));
    }

    private static Path path(Config config, Option<String> option) {
        String path = config.get(option);
        if (path.isEmpty()) {
            throw new ConfigException(option + " is empty: a PEM file is required when " + SecurityOptions.TLS + " = "
                    + config.get(SecurityOptions.TLS));
        }
        return Path.of(path);
    }
}

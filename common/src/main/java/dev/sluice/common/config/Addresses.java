package dev.sluice.common.config;

import dev.sluice.common.HostPort;
import java.util.List;

/** Parses options whose value is a list of addresses. */
public final class Addresses {
    private Addresses() {}

    /** Returns the addresses in order. Throws a {@link ConfigException} that names the option if one is invalid. */
    public static List<HostPort> of(Config config, Option<List<String>> option) {
        try {
            return config.get(option).stream().map(HostPort::parse).toList();
        } catch (IllegalArgumentException e) {
            throw new ConfigException(option + " = " + config.print(option) + ": " + e.getMessage());
        }
    }
}

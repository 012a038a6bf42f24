package dev.sluice.shell.cli;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.common.HostPort;
import dev.sluice.common.text.Launcher;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that say how to reach a cluster. */
public final class ClusterArguments {
    private static final String LOCAL = "127.0.0.1:34601";

    @Option(
            names = {"-m", "--meta"},
            defaultValue = "${env:SLUICE_META:-" + LOCAL + "}",
            paramLabel = "<host:port,...>",
            description = "Meta server addresses (default: $SLUICE_META, or else 127.0.0.1:34601).")
    private String metaServers;

    @Mixin
    private TlsArguments tls = new TlsArguments();

    /** The option that a suggested command needs to reach the cluster of these meta servers; empty if the default does. */
    public static String naming(List<HostPort> servers) {
        List<String> addresses = servers.stream().map(HostPort::toString).toList();
        String usual = Objects.requireNonNullElse(System.getenv("SLUICE_META"), LOCAL);
        return Stream.of(usual.split(",")).map(String::strip).anyMatch(addresses::contains)
                ? ""
                : " --meta " + Launcher.quote(addresses.get(0));
    }

    /** Throws {@link IllegalArgumentException} if an option is invalid. */
    public SluiceClient connect(ClientOptions options) {
        ClientWarmup.await();
        return SluiceClient.connect(SluiceClient.parseServers(metaServers), tls.addTo(options));
    }
}

package dev.sluice.shell;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.shell.cli.ClusterArguments;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How the shell, or one of its commands that runs directly, reaches the cluster. */
final class ConnectionOptions {
    @Mixin
    private ClusterArguments cluster;

    @Option(
            names = {"-t", "--timeout-ms", "--timeout_ms"},
            defaultValue = "5000",
            paramLabel = "<ms>",
            description = "Timeout of data requests; doubled for meta server requests (default: ${DEFAULT-VALUE}).")
    private int timeoutMs;

    SluiceClient connect() {
        return cluster.connect(ClientOptions.DEFAULTS.withTimeoutMs(timeoutMs).withAdminTimeoutMs(2 * timeoutMs));
    }
}

package dev.sluice.dist.onebox;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.dist.logging.QuietLogbackProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Gives the build a temporary cluster, to record which classes {@code sluice load} needs in the class data archive. */
public final class ClassArchiveCluster {
    private static final int READY_TIMEOUT_MS = 30_000;

    private ClassArchiveCluster() {}

    /** Starts a cluster in the directory {@code args[0]}, and runs the remaining arguments as a command with its {@code --meta}. */
    public static void main(String[] args) throws IOException, InterruptedException {
        QuietLogbackProvider.use();
        OneboxLayout layout = OneboxLayout.onFreePorts(Path.of(args[0]), 1, 1);
        List<String> command = new ArrayList<>(List.of(args).subList(1, args.length));
        command.add("--meta=" + layout.metaServers().get(0));
        int exitCode;
        try (Onebox ignored = Onebox.start(layout);
                SluiceClient client = SluiceClient.connect(layout.metaServers(), ClientOptions.DEFAULTS)) {
            Readiness.await(client, 1, READY_TIMEOUT_MS);
            // Otherwise the load takes the cluster for one that is starting, and waits for two more replica servers.
            Optional<String> obstacle = Readiness.awaitNewestFormat(client, READY_TIMEOUT_MS, () -> {});
            if (obstacle.isPresent()) {
                throw new IOException("the training cluster did not raise its format version: " + obstacle.get());
            }
            exitCode = new ProcessBuilder(command).inheritIO().start().waitFor();
        }
        System.exit(exitCode);
    }
}

package dev.sluice.dist;

import dev.sluice.common.config.Config;
import dev.sluice.common.config.ConfigSchema;
import dev.sluice.dist.logging.FatalErrors;
import dev.sluice.dist.logging.ServerLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jline.utils.Signals;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Option;

/** Base class for commands that run one server per process. Handles configuration, logging and shutdown. */
abstract class ServerCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(ServerCommand.class);

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Configuration file in INI format. Without it, all options have their defaults.")
    private @Nullable Path file;

    @Option(
            names = "-D",
            paramLabel = "section.name=value",
            description = "Override an option of the configuration file.")
    private Map<String, String> overrides = new LinkedHashMap<>();

    @Option(
            names = "--log-file",
            paramLabel = "FILE",
            description = "Log to this file instead of standard error. Rotation keeps 5 files of up to 64 MB.")
    private @Nullable Path logFile;

    @Option(names = "--log-json", description = "Log one JSON object per line.")
    private boolean logJson;

    @Option(
            names = "--end-with-parent",
            hidden = true,
            description = "Shut down when standard input closes, as happens when the parent process exits.")
    private boolean endWithParent;

    abstract ConfigSchema schema();

    /** Returns the options that the command's own flags set, by {@code section.name}. */
    Map<String, String> ownOverrides() {
        return Map.of();
    }

    /** Starts the server and returns a handle for stopping it. */
    abstract Running start(Config config) throws IOException;

    /** Returns the process exit code for a server that stopped because of this failure. */
    int exitCode(Throwable failure) {
        return 1;
    }

    /**
     * A handle to a running server.
     *
     * @param server stops the server when closed
     * @param failed completes exceptionally if the server stops because of a fatal error
     */
    record Running(AutoCloseable server, CompletableFuture<?> failed) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        ServerLog.use(logFile, logJson);
        FatalErrors.exitOnFatalError(Runtime.getRuntime()::halt);
        Map<String, String> given = new LinkedHashMap<>(overrides);
        given.putAll(ownOverrides());
        Config config = file == null ? Config.of(schema(), given) : Config.load(file, schema(), given);
        // Until the server runs there is nothing to close.
        Signals.register("TERM", () -> System.exit(0));
        Running running = start(config);
        ServerShutdown end = ServerShutdown.of(running.server());
        var _ = running.failed()
                .whenComplete((nothing, failure) -> end.onSelfShutdown(failure == null ? 0 : exitCode(failure)));
        if (endWithParent) {
            watchParent();
        }
        return end.await();
    }

    private static void watchParent() {
        Thread watcher = new Thread(
                () -> {
                    try {
                        while (System.in.read() >= 0) {
                            // The parent writes nothing; only EOF matters.
                        }
                    } catch (IOException e) {
                        LOG.warn("Cannot read standard input", e);
                    }
                    LOG.info("The parent process has exited; shutting down");
                    System.exit(0);
                },
                "parent-watch");
        watcher.setDaemon(true);
        watcher.start();
    }
}

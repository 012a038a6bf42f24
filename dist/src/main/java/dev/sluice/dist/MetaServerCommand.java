package dev.sluice.dist;

import dev.sluice.common.config.Config;
import dev.sluice.common.config.ConfigSchema;
import dev.sluice.dist.logging.ServerLog;
import dev.sluice.meta.MetaOptions;
import dev.sluice.meta.MetaServer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;

/** {@code sluice meta-server}. */
@Command(
        name = "meta-server",
        description = "Runs a meta server in the foreground; its log goes to standard error.",
        mixinStandardHelpOptions = true)
final class MetaServerCommand extends ServerCommand {
    private static final Logger LOG = LoggerFactory.getLogger(MetaServerCommand.class);

    /** Exit code of a server that was removed from the meta group and should not be restarted. */
    private static final int REMOVED = 4;

    @Override
    ConfigSchema schema() {
        return MetaOptions.schema();
    }

    @Override
    int exitCode(Throwable failure) {
        return failure instanceof MetaServer.RemovedException ? REMOVED : super.exitCode(failure);
    }

    @Override
    Running start(Config config) throws IOException {
        ServerLog.separateAudit(config);
        var system = (com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        LOG.info(
                "Memory: {} MiB total, maximum heap {} MiB",
                system.getTotalMemorySize() >> 20,
                Runtime.getRuntime().maxMemory() >> 20);
        MetaServer server = new MetaServer(config);
        server.start();
        return new Running(server, server.ended());
    }
}

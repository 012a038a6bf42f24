package dev.sluice.dist;

import dev.sluice.common.config.Config;
import dev.sluice.meta.MetaOptions;
import dev.sluice.meta.MetaServer;
import dev.sluice.meta.journal.QuorumLossRecovery;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code sluice meta-alone}. */
@Command(
        name = "meta-alone",
        description = {
            "Lets one meta server go on when more than half of its group are lost for good.",
            "",
            "Stop it first. Without --yes this only shows what it has."
        },
        mixinStandardHelpOptions = true,
        footer = {"", "Example: sluice meta-alone --config meta-server.ini --yes"})
final class MetaAloneCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(names = "--config", required = true, paramLabel = "FILE", description = "The configuration of that server.")
    private Path file;

    @Option(names = "-D", paramLabel = "section.name=value", description = "Sets an option over the file.")
    private Map<String, String> overrides = new LinkedHashMap<>();

    @Option(names = "--yes", description = "Make it a group of its own.")
    private boolean yes;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        QuorumLossRecovery last = MetaServer.readAlone(Config.load(file, MetaOptions.schema(), overrides));
        out.printf(
                "Its journal ends with index %d of term %d: cluster %s, %d apps, %d partitions, %d replica servers.%n",
                last.index(),
                last.term(),
                last.state().clusterId(),
                last.state().apps().size(),
                last.state().partitions().size(),
                last.state().nodes().stream()
                        .filter(node -> !node.isForgotten())
                        .count());
        out.println(
                "Changes that only the lost servers have are gone: apps made, options set, loads begun a moment before.");
        if (yes) {
            last.beginGroup();
            out.println(
                    "It is a group of its own now. Start it, and give it company: start others with an empty data_dir,");
            out.println("and 'meta_member_add' them. Do not start the lost ones with the data that they had.");
        } else {
            out.println(
                    "Nothing is changed yet. If other servers of the group are left, look there too: the highest index knows most.");
            out.println("Then say --yes, on one of them only.");
        }
        out.flush();
        return 0;
    }
}

package dev.sluice.shell;

import dev.sluice.common.HostPort;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Removes a decommissioned replica server from the cluster's node list. */
@Command(
        name = "forget_node",
        description = {
            "Forgets a replica server that is gone for good.",
            "It is listed no more, and others take its places at once. Refused while it runs, or",
            "is a member of a partition. If it starts again it is taken in like a new one."
        },
        footer = "Example: forget_node 10.0.0.4:34801")
final class ForgetNodeCommand extends SessionCommand {
    @Parameters(paramLabel = "<host:port>", description = "The server, as 'nodes' shows it.")
    private String server;

    ForgetNodeCommand(ShellSession session) {
        super(session);
    }

    @Override
    public Integer call() {
        String node = HostPort.parse(server).toString();
        LeaderCommand.ask(session, "meta.forget-node", List.of(node));
        session.say(json, node + " is forgotten", Map.of("forgotten", node));
        return Shell.DONE;
    }
}

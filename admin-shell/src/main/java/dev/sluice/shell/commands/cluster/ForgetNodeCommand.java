package dev.sluice.shell.commands.cluster;

import dev.sluice.common.net.HostNames;
import dev.sluice.shell.cli.ExitCodes;
import dev.sluice.shell.session.SessionCommand;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Removes a decommissioned replica server from the cluster's node list. */
@Command(
        name = "forget_node",
        description = {
            "Removes a permanently lost or decommissioned replica server from the cluster.",
            "Its replicas are reassigned immediately. Refused while the server is running or",
            "is a member of a partition. A partition that waits for an election among several",
            "members is no obstacle. If the server restarts, it joins as a new server."
        },
        footer = "Example: forget_node 10.0.0.4:34801")
public final class ForgetNodeCommand extends SessionCommand {
    @Parameters(paramLabel = "<host:port>", description = "Server address, as listed by 'nodes'.")
    private String server;

    @Override
    public Integer call() {
        String node = HostNames.server(server).toString();
        LeaderCommand.execute(session, "meta.forget-node", List.of(node));
        session.printMessage(json, node + " was removed from the cluster", Map.of("forgotten", node));
        return ExitCodes.DONE;
    }
}

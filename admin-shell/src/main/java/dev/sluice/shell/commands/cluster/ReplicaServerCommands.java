package dev.sluice.shell.commands.cluster;

import dev.sluice.client.AdminClient;
import dev.sluice.common.Gpid;
import dev.sluice.common.HostPort;
import dev.sluice.common.view.DiskView;
import dev.sluice.common.view.ReplicaInfoView;
import dev.sluice.common.view.TextTable;
import dev.sluice.shell.session.SessionCommand;
import dev.sluice.wire.admin.AppInfo;
import dev.sluice.wire.admin.ReplicaInfo;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Commands that query replica servers directly for their disks, replicas and decrees. */
public final class ReplicaServerCommands {
    private ReplicaServerCommands() {}

    public static List<Object> all() {
        return List.of(new DiskCapacity(), new QueryReplicaInfo(), new QueryReplicaDecree());
    }

    @Command(
            name = "disk_capacity",
            description = "Shows the data directories of replica servers, with their replica counts.",
            footer = {"Examples:", "  disk_capacity", "  disk_capacity --node 10.0.0.1:34801 --app orders"})
    private static final class DiskCapacity extends SessionCommand {
        @Mixin
        private AppAndServerOptions servers;

        @Override
        public Integer call() {
            ReplicaServerSelector.Answers<TextTable> disks = servers.queryServers(
                    session,
                    server -> Optional.of(DiskView.of(server, session.admin().diskInfo(server, servers.app()))));
            session.print(json, disks.byServer().values().toArray(TextTable[]::new));
            return disks.code();
        }
    }

    @Command(
            name = "query_replica_info",
            description = "Shows the status, ballot and decrees of each replica, as reported by its server.",
            footer = {
                "Includes replicas that are not members; 'app <app_name> -d' shows the members.",
                "",
                "Examples:",
                "  query_replica_info --app orders",
                "  query_replica_info --node 10.0.0.1:34801 -d"
            })
    private static final class QueryReplicaInfo extends SessionCommand {
        @Mixin
        private AppAndServerOptions servers;

        @Option(
                names = {"-d", "--detailed"},
                description = "Also show each server's app metadata.")
        private boolean detailed;

        @Override
        public Integer call() {
            ReplicaServerSelector.Answers<List<TextTable>> replicas = servers.queryServers(session, this::tables);
            session.print(
                    json,
                    replicas.byServer().values().stream().flatMap(List::stream).toArray(TextTable[]::new));
            return replicas.code();
        }

        private Optional<List<TextTable>> tables(HostPort server) {
            AdminClient admin = session.admin();
            List<ReplicaInfo> replicas = admin.replicaInfo(server);
            List<AppInfo> apps = admin.appInfo(server);
            String app = servers.app();
            if (!app.isEmpty()) {
                apps = apps.stream()
                        .filter(info -> info.getAppName().equals(app))
                        .toList();
                Set<Integer> wanted = apps.stream().map(AppInfo::getAppId).collect(Collectors.toSet());
                replicas = replicas.stream()
                        .filter(replica -> wanted.contains(replica.getPid().appId()))
                        .toList();
                if (replicas.isEmpty()) {
                    return Optional.empty();
                }
            }
            TextTable shown = ReplicaInfoView.replicas(server, replicas, apps);
            return Optional.of(detailed ? List.of(shown, ReplicaInfoView.apps(server, apps)) : List.of(shown));
        }
    }

    @Command(
            name = "query_replica_decree",
            description = "Shows the last committed decree of each replica of a partition.",
            footer = {
                "A learner reports 0. Servers without a replica of the partition are omitted.",
                "",
                "Examples:",
                "  query_replica_decree --gpid 1.0",
                "  query_replica_decree --gpid 1.0 --node 10.0.0.1:34801"
            })
    private static final class QueryReplicaDecree extends SessionCommand {
        @Mixin
        private ReplicaServerSelector servers;

        @Option(
                names = {"-g", "--gpid"},
                required = true,
                paramLabel = OperationCommands.GPID,
                description = "Partition id.")
        private String gpid;

        @Override
        public Integer call() {
            Gpid partition = OperationCommands.gpid(gpid);
            ReplicaServerSelector.Answers<Long> decrees = servers.queryEach(
                    session,
                    "a replica of " + partition,
                    server -> Optional.of(session.admin().replicaDecree(server, partition)));
            TextTable table = TextTable.columns(partition.toString(), "node", "last_decree");
            decrees.byServer().forEach(table::add);
            session.print(json, table);
            return decrees.code();
        }
    }
}

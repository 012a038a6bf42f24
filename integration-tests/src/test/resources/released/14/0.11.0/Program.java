import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.build.BuildOptions;
import dev.sluice.bulkload.build.Row;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.bulkload.fileset.BulkLoadInfo;
import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.store.LocalBlockStore;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.write.FileSetBuilder;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.LoadSource;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.wire.admin.ClusterInfoRequest;
import dev.sluice.wire.admin.ClusterInfoResponse;
import dev.sluice.wire.admin.CreateAppOptions;
import dev.sluice.wire.bulkload.BulkLoadStatus;
import dev.sluice.wire.bulkload.LoadMode;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/** Uses what this release added: large writes without an attempt timeout, and the fields for dead servers and the faults of gateways. */
public final class Program {
    /** @param arguments meta servers, an app to create, a directory */
    public static void main(String[] arguments) throws Exception {
        String app = arguments[1];
        ClientOptions options = ClientOptions.DEFAULTS.withAdminTimeoutMs(20_000);
        try (SluiceClient client = SluiceClient.connect(SluiceClient.parseServers(arguments[0]), options)) {
            int appId = client.admin().createApp(app, 2, 1, Map.of(), false);
            client.admin().awaitHealthy(app, 60_000);
            Table table = client.table(app);
            client.admin().startBulkLoad(build(Path.of(arguments[2]), appId, app));
            while (!client.admin().queryBulkLoad(app).isEnded()) {
                Thread.sleep(20);
            }
            require(
                    BulkLoadStatus.BLS_SUCCEED,
                    client.admin().queryBulkLoad(app).status());
            require(
                    "Oslo",
                    new String(table.get(bytes("ada"), bytes("city")).get().orElseThrow(), UTF_8));
            byte[] large = new byte[100_000];
            table.put(bytes("ada"), bytes("photo"), large).get();
            require(large.length, table.get(bytes("ada"), bytes("photo")).get().orElseThrow().length);
        }
        require(true, new CreateAppOptions().setAllowsDeadNodes(true).isAllowsDeadNodes());
        require(
                List.of(1),
                new ClusterInfoRequest().setGatewayId(7).setFaults(List.of(1)).getFaults());
        require(
                2,
                new ClusterInfoResponse()
                        .setSharedFaults(List.of(1))
                        .setGatewayCount(2)
                        .getGatewayCount());
    }

    private static LoadSource build(Path directory, int appId, String app) throws Exception {
        String root = directory.resolve("sets").toString();
        Row row = new Row(bytes("ada"), bytes("city"), bytes("Oslo"), 0);
        Queue<Row> rows = new ArrayDeque<>(List.of(row));
        RowSource source = new RowSource() {
            @Override
            public Row next() {
                return rows.poll();
            }

            @Override
            public long line() {
                return 0;
            }
        };
        BuildOptions options = BuildOptions.of(
                new BulkLoadInfo(appId, app, 2), directory.resolve("build"), System.currentTimeMillis());
        new FileSetBuilder(LocalBlockStore.ofAbsolutePaths(), new FileSetLocation(root, "here", app), options)
                .build(source, new StopSignal(), progress -> {});
        return new LoadSource(app, "here", "local_service", root, LoadMode.REPLACE);
    }

    private static void require(Object expected, Object found) {
        if (!expected.equals(found)) {
            throw new AssertionError("expected " + expected + ", found " + found);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}

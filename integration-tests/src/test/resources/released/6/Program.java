import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.client.CheckpointSource;
import dev.sluice.client.Checkpoints;
import dev.sluice.client.ClientException;
import dev.sluice.client.ClientOptions;
import dev.sluice.client.ScanOptions;
import dev.sluice.client.ScheduleChange;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** Uses what this release added: epochs, app checkpoints, schedules and the asynchronous admin client. */
public final class Program {
    /** @param arguments meta servers, an app to create, a directory */
    public static void main(String[] arguments) throws Exception {
        String app = arguments[1];
        String backups = Path.of(arguments[2], "backups").toString();
        ClientOptions options = ClientOptions.DEFAULTS.withTimeoutMs(20_000).withAdminTimeoutMs(20_000);
        try (SluiceClient client = SluiceClient.connect(SluiceClient.parseServers(arguments[0]), options)) {
            client.adminAsync().createApp(app, 2, 1, Map.of(), false).get();
            client.admin().awaitHealthy(app, 60_000);
            await(() -> Integer.parseInt(client.admin().clusterInfo().get("format").split(";")[0]) >= 6);

            Table table = client.table(app);
            table.put(bytes("ada"), bytes("city"), bytes("London")).get();
            long epoch = client.epochs().mark(List.of(app)).get();
            table.put(bytes("ada"), bytes("city"), bytes("Paris")).get();
            require("London", city(table.atEpoch(epoch)));
            require(1L, table.count(ScanOptions.all()).get());

            Checkpoints checkpoints = client.admin().checkpoints();
            long saved = checkpoints.start(app, backups);
            await(() -> checkpoints.query(app).orElseThrow().isComplete());
            require(saved, checkpoints.list(app).get(0).epoch());
            checkpoints.restore(app + "_copy", CheckpointSource.newest(backups));
            await(() -> client.admin().queryBulkLoad(app + "_copy").isEnded());
            await(() -> city(client.table(app + "_copy")).equals("Paris"));

            checkpoints.setSchedule(app, ScheduleChange.NONE.to(backups).every(Duration.ofHours(1)).off(true));
            require(3_600L, checkpoints.schedules(app).get(0).everySeconds());
            checkpoints.removeSchedule(app);
        }
    }

    private static String city(Table table) {
        return new String(ClientException.await(table.get(bytes("ada"), bytes("city"))).orElseThrow(), UTF_8);
    }

    /** The test that runs this program limits its time. */
    private static void await(Callable<Boolean> condition) throws Exception {
        while (true) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (ClientException e) {
                System.out.println("waiting: " + e.getMessage());
            }
            Thread.sleep(20);
        }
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

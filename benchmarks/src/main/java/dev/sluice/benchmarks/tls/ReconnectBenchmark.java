package dev.sluice.benchmarks.tls;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.WorkDirectory;
import dev.sluice.benchmarks.tls.TlsStores.Endpoint;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.dist.logging.Logging;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code sluice benchmark reconnect}. */
@Command(
        name = "reconnect",
        description = {
            "Measures how a Redis gateway and Kvrocks accept a storm of TLS connections.",
            "",
            "Each client makes a full handshake, authenticates and reads a field. It retries after 5 s. Finally, clients that "
                    + "give up after 2 s arrive at the gateway's capacity, and at three times that rate.",
            "",
            "2,000 clients reach a restarted process over 5 s, a restarted process at once, and a warm process at once. Each"
                    + " case shows the CPU time per connection, the time until all have joined, and the longest read of a connected client."
                    + " The gateway has the production guide's settings, and its CPU time includes its JIT compiler.",
            "",
            "The overload runs with each TLS provider. BoringSSL gets an RSA-4096 key there, because clients on the same cores"
                    + " cannot offer three times its capacity with P-256.",
        },
        mixinStandardHelpOptions = true)
public final class ReconnectBenchmark implements Callable<Integer> {
    private static final long RETRY_MS = 5_000;
    private static final long GIVE_UP_MS = 2_000;
    private static final long STORM_SECONDS_MAX = 120;
    private static final long READ_PAUSE_MS = 10;
    private static final int SATURATING_CLIENTS = 32;
    private static final List<String> STORMS = List.of("restarted, spread", "restarted, at once", "warm, at once");

    private final StopSignal stop = new StopSignal();

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--clients",
            defaultValue = "2000",
            paramLabel = "N",
            description = "Clients that reconnect (default: ${DEFAULT-VALUE}).")
    private int clients;

    @Option(
            names = "--seconds",
            defaultValue = "5",
            paramLabel = "S",
            description =
                    "Period over which the clients return, and over which rates are measured (default: ${DEFAULT-VALUE}).")
    private double seconds;

    private record Storm(double cpuMs, double seconds, double longestReadMs, int retries) {}

    @Override
    public Integer call() throws Exception {
        if (clients < 1 || periodMs() < 1) {
            throw new ParameterException(spec.commandLine(), "--clients and --seconds must be positive");
        }
        Logging.QUIET.use();
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        PrintWriter out = spec.commandLine().getOut();
        return WorkDirectory.run(Path.of(System.getProperty("java.io.tmpdir")), stop, out, directory -> {
            try (TlsStores stores = new TlsStores(directory, stop)) {
                stores.createApp();
                compare(stores, out);
                Output.line(
                        out,
                        "%n%-22s %10s %14s %14s %6s",
                        "connections a second",
                        "capacity",
                        "at capacity",
                        "at three times",
                        "ratio");
                // With P-256, clients on this machine could not offer three times BoringSSL's capacity.
                try (Endpoint gateway = stores.startGateway(
                        SslProvider.OPENSSL,
                        new CertificateBuilder().algorithm(CertificateBuilder.Algorithm.rsa4096))) {
                    overload("BoringSSL, RSA-4096", gateway, out);
                }
                try (Endpoint gateway = stores.startGateway(SslProvider.JDK, TlsStores.p256())) {
                    overload("JDK, P-256", gateway, out);
                }
            }
            return 0;
        });
    }

    private void compare(TlsStores stores, PrintWriter out) throws Exception {
        Callable<Endpoint> gateway = () -> stores.startGateway(SslProvider.OPENSSL, TlsStores.p256());
        try (Endpoint first = gateway.call()) {
            saturate(first); // warms up the clients and the cluster, which a gateway's restart leaves running
        }
        List<Storm> kvrocks = storms(stores::startKvrocks);
        List<Storm> sluice = storms(gateway);
        for (int i = 0; i < STORMS.size(); i++) {
            Storm ours = sluice.get(i);
            Storm theirs = kvrocks.get(i);
            Output.line(out, "%-32s %8s %8s %6s", STORMS.get(i), "Sluice", "Kvrocks", "ratio");
            printRow(out, "CPU ms per connection", ours.cpuMs(), theirs.cpuMs());
            printRow(out, "seconds until all have joined", ours.seconds(), theirs.seconds());
            printRow(out, "longest read meanwhile, ms", ours.longestReadMs(), theirs.longestReadMs());
            Output.line(out, "  %-30s %8d %8d", "retries", ours.retries(), theirs.retries());
        }
    }

    private static void printRow(PrintWriter out, String name, double ours, double theirs) {
        Output.line(out, "  %-30s %8.2f %8.2f %6.2f", name, ours, theirs, ours / theirs);
    }

    private List<Storm> storms(Callable<Endpoint> start) throws Exception {
        List<Storm> storms = new ArrayList<>();
        try (Endpoint server = start.call()) {
            storms.add(storm(server, periodMs()));
        }
        try (Endpoint server = start.call()) {
            storms.add(storm(server, 0));
            saturate(server);
            stop.sleep(periodMs()); // lets the JIT compiler finish
            storms.add(storm(server, 0));
        }
        return storms;
    }

    private Storm storm(Endpoint server, long periodMs) throws IOException, StoppedException {
        try (Fleet fleet = new Fleet(server.port(), RETRY_MS)) {
            double cpuBeforeMs = server.cpuMs();
            long start = System.nanoTime();
            long longestRead = 0;
            fleet.reconnect(clients, periodMs);
            while (fleet.completed() < clients) {
                long before = System.nanoTime();
                if (TimeUnit.NANOSECONDS.toSeconds(before - start) >= STORM_SECONDS_MAX) {
                    throw new IOException(
                            "only " + fleet.completed() + " clients connected in " + STORM_SECONDS_MAX + " s");
                }
                if (!TlsStores.VALUE.equals(server.client().hget(TlsStores.KEY, TlsStores.FIELD))) {
                    throw new IOException("the connected client has read a wrong value");
                }
                longestRead = Math.max(longestRead, System.nanoTime() - before);
                stop.sleep(READ_PAUSE_MS);
            }
            return new Storm(
                    (server.cpuMs() - cpuBeforeMs) / clients,
                    (System.nanoTime() - start) / 1e9,
                    longestRead / 1e6,
                    fleet.failed());
        }
    }

    private void overload(String name, Endpoint gateway, PrintWriter out) throws IOException, StoppedException {
        double capacity = saturate(gateway);
        int count = (int) (capacity * 2 * seconds);
        // The overload comes first, so that further compilation cannot improve the ratio.
        double atThreeTimes = rate(gateway, fleet -> fleet.visit(3 * count, 2 * periodMs()));
        double atCapacity = rate(gateway, fleet -> fleet.visit(count, 2 * periodMs()));
        Output.line(
                out,
                "%-22s %10.0f %14.0f %14.0f %6.2f",
                name,
                capacity,
                atCapacity,
                atThreeTimes,
                atThreeTimes / atCapacity);
    }

    private double saturate(Endpoint server) throws IOException, StoppedException {
        return rate(server, fleet -> fleet.saturate(SATURATING_CLIENTS));
    }

    /** Runs the load for two periods. Returns the connections per second in the second, when a queue has had time to grow. */
    private double rate(Endpoint server, Consumer<Fleet> load) throws IOException, StoppedException {
        try (Fleet fleet = new Fleet(server.port(), GIVE_UP_MS)) {
            load.accept(fleet);
            stop.sleep(periodMs());
            int before = fleet.completed();
            stop.sleep(periodMs());
            return (fleet.completed() - before) / seconds;
        }
    }

    private long periodMs() {
        return (long) (seconds * 1000);
    }
}

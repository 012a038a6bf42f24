package dev.sluice.bulkload.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.sluice.bulkload.store.BlockService;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An endpoint whose name has several addresses. Linux has many loopback addresses, and drops the SYNs of a full backlog. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@Timeout(60)
final class S3AddressesTest {
    private static final String CONTENT = "content";

    /** Exceeds the test's timeout, so nothing may wait for it. */
    private static final int ENDLESS_MS = 600_000;

    private final List<Closeable> open = new ArrayList<>();
    private int port;

    @TempDir
    private Path directory;

    enum Fault {
        NONE,
        HANGS,
        CLOSES,
        UNAVAILABLE,
        HANGS_IN_BODY,
        CLOSES_IN_BODY,
        /** A healthy proxy, to a client that authenticates. */
        ASKS_FOR_PASSWORD
    }

    @AfterEach
    void close() throws IOException {
        for (Closeable each : open) {
            each.close();
        }
    }

    @Test
    void noRequestWaitsForAddressesThatDropPacketsOrRefuseConnections() throws Exception {
        new Server(1);
        dropPackets(listen(2));
        BlockStore store = open(ENDLESS_MS, 2, 3, 4, 5, 1);

        for (int i = 0; i < 10; i++) {
            assertThat(store.size("file")).isEqualTo(CONTENT.length());
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"HANGS", "CLOSES", "UNAVAILABLE"})
    void theRetryGoesToAnotherAddressDespiteIdleConnections(Fault fault) throws Exception {
        Server first = new Server(1);
        new Server(2);
        BlockStore store = open(fault == Fault.HANGS ? 2000 : ENDLESS_MS, 1, 2);
        List<InputStream> concurrent = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            concurrent.add(store.open("file", 0, CONTENT.length()));
        }
        for (InputStream stream : concurrent) {
            assertThat(stream).hasContent(CONTENT);
        }
        first.fault = fault;

        for (int i = 0; i < 10; i++) {
            assertThat(read(store)).isEqualTo(CONTENT);
        }
        assertThat(first.failures).hasValueLessThanOrEqualTo(1);
    }

    /** The caller resumes a broken download, and may ask for the file's size first. */
    @ParameterizedTest
    @EnumSource(names = {"HANGS_IN_BODY", "CLOSES_IN_BODY"})
    void aBrokenDownloadContinuesAtAnotherAddress(Fault fault) throws Exception {
        new Server(1).fault = fault;
        new Server(2);
        BlockStore store = open(fault == Fault.HANGS_IN_BODY ? 2000 : ENDLESS_MS, 1, 2);

        assertThatThrownBy(() -> read(store)).isInstanceOf(BlockStoreException.class);

        assertThat(store.size("file")).isEqualTo(CONTENT.length());
        assertThat(read(store)).isEqualTo(CONTENT);
    }

    @Test
    void moreBadAddressesThanAttemptsFailOneCall() throws Exception {
        for (int host = 1; host <= 4; host++) {
            new Server(host).fault = Fault.UNAVAILABLE;
        }
        new Server(5);
        BlockStore store = open(ENDLESS_MS, 1, 2, 3, 4, 5);

        assertThatThrownBy(() -> read(store)).hasMessageContaining("503");

        assertThat(read(store)).isEqualTo(CONTENT);
    }

    @Test
    void aRepairedAddressIsUsedWhenTheOtherFails() throws Exception {
        List<Server> servers = List.of(new Server(1), new Server(2));
        BlockStore store = open(ENDLESS_MS, 1, 2);

        for (int round = 0; round < 4; round++) {
            servers.get(round % 2).fault = Fault.CLOSES;
            servers.get(1 - round % 2).fault = Fault.NONE;
            assertThat(read(store)).isEqualTo(CONTENT);
        }
    }

    @Test
    void steadyRequestsFollowTheNameToANewAddress() throws Exception {
        new Server(1);
        new Server(2).fault = Fault.UNAVAILABLE;
        AtomicReference<InetAddress> address = new AtomicReference<>(loopback(1));
        BlockStore store = open(2000, host -> new InetAddress[] {address.get()});
        assertThat(read(store)).isEqualTo(CONTENT);

        address.set(loopback(2));

        assertThatThrownBy(() -> {
                    while (!Thread.currentThread().isInterrupted()) {
                        read(store);
                    }
                })
                .hasMessageContaining("503");
    }

    @Test
    void aMissingFileAndAnAbandonedDownloadAreNoFaultsOfTheAddress() throws Exception {
        new Server(1);
        Server other = new Server(2);
        other.fault = Fault.UNAVAILABLE;
        BlockStore store = open(ENDLESS_MS, 1, 2);

        store.open("file", 0, CONTENT.length()).close();
        assertThatThrownBy(() -> store.size("missing")).hasMessageContaining("no such file");

        assertThat(read(store)).isEqualTo(CONTENT);
        assertThat(other.failures).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aProxyHasSeveralAddressesToo(boolean isBypassed) throws Exception {
        new Server(1).fault = Fault.CLOSES;
        Server proxy = new Server(2);
        proxy.fault = Fault.ASKS_FOR_PASSWORD;
        new Server(3);
        Map.of(
                        "http.proxyHost", "proxy.test",
                        "http.proxyPort", Integer.toString(port),
                        "http.proxyUser", "ada",
                        "http.proxyPassword", "secret",
                        "http.nonProxyHosts", isBypassed ? "store.*" : "other.test")
                .forEach((name, value) -> {
                    System.setProperty(name, value);
                    open.add(() -> System.clearProperty(name));
                });
        InetAddress[] ofProxy = {loopback(1), loopback(2)};
        InetAddress[] ofStore = {loopback(3)};
        BlockStore store = open(ENDLESS_MS, host -> host.equals("proxy.test") ? ofProxy : ofStore);

        assertThat(read(store)).isEqualTo(CONTENT);
        assertThat(proxy.failures).as("requests for the password").hasValue(isBypassed ? 0 : 1);
    }

    @Test
    void addressesThatAreTooSlowForAProbeTakeTurns() throws Exception {
        dropPackets(listen(1));
        dropPackets(listen(2));
        HostAddresses addresses = addresses(1, 1, 2);

        for (int host : new int[] {1, 2, 1}) {
            HostAddresses.Address chosen = addresses.choose();
            assertThat(chosen.ip()).isEqualTo(loopback(host));
            chosen.failed("timeout");
        }
    }

    @Test
    void aSingleErrorDoesNotSendAllRequestsToAnAddressThatHung() throws Exception {
        new Server(1);
        new Server(2);
        HostAddresses addresses = addresses(ENDLESS_MS, 1, 2);
        addresses.choose().failed("timeout");
        HostAddresses.Address throttled = addresses.choose();
        HostAddresses.Address concurrent = addresses.choose();

        throttled.failed("HTTP 503");
        concurrent.succeeded();

        assertThat(addresses.choose().ip()).isEqualTo(loopback(2));
    }

    @Test
    void aCanceledRequestCountsOnlyAfterALongSilence() throws Exception {
        new Server(1);
        new Server(2);
        HostAddresses addresses = addresses(ENDLESS_MS, 1, 2);
        HostAddresses.Address first = addresses.choose();

        first.canceled(100);
        assertThat(addresses.choose().ip()).isEqualTo(first.ip());
        first.canceled(5000);
        assertThat(addresses.choose().ip()).isNotEqualTo(first.ip());
    }

    @Test
    void aSingleAddressIsNotProbed() throws Exception {
        ServerSocket only = listen(1);
        only.setSoTimeout(1);

        assertThat(addresses(ENDLESS_MS, 1).choose().ip()).isEqualTo(loopback(1));
        assertThatThrownBy(only::accept).isInstanceOf(SocketTimeoutException.class);
    }

    private HostAddresses addresses(int timeoutMs, int... hosts) throws IOException {
        return new HostAddresses(new HostLookups(name(hosts)), "store.test", port, timeoutMs);
    }

    /** Serves one file at one address. */
    private final class Server {
        private final AtomicInteger failures = new AtomicInteger();
        private volatile Fault fault = Fault.NONE;

        Server(int host) throws IOException {
            HttpServer server = HttpServer.create(new InetSocketAddress(loopback(host), port), 0);
            server.createContext("/", this::answer);
            server.start();
            open.add(() -> server.stop(0));
            port = server.getAddress().getPort();
        }

        /** An exchange that is not closed hangs, and an exception closes its connection. */
        private void answer(HttpExchange exchange) throws IOException {
            boolean isSpared = switch (fault) {
                case HANGS_IN_BODY, CLOSES_IN_BODY ->
                    exchange.getRequestMethod().equals("HEAD");
                default -> isAuthenticated(exchange);
            };
            Fault now = isSpared ? Fault.NONE : fault;
            if (now != Fault.NONE) {
                failures.incrementAndGet();
            }
            switch (now) {
                case NONE -> serve(exchange);
                case HANGS -> {}
                case CLOSES -> throw new IOException("injected");
                case UNAVAILABLE -> sendEmpty(exchange, 503);
                case HANGS_IN_BODY -> sendFirstByte(exchange);
                case CLOSES_IN_BODY -> {
                    sendFirstByte(exchange);
                    throw new IOException("injected");
                }
                case ASKS_FOR_PASSWORD -> {
                    exchange.getResponseHeaders().add("Proxy-Authenticate", "Basic realm=\"proxy\"");
                    sendEmpty(exchange, 407);
                }
            }
        }
    }

    private static boolean isAuthenticated(HttpExchange exchange) {
        String expected = "Basic " + Base64.getEncoder().encodeToString("ada:secret".getBytes(UTF_8));
        return expected.equals(exchange.getRequestHeaders().getFirst("Proxy-Authorization"));
    }

    private static void serve(HttpExchange exchange) throws IOException {
        if (exchange.getRequestURI().getPath().endsWith("missing")) {
            sendEmpty(exchange, 404);
        } else if (exchange.getRequestMethod().equals("HEAD")) {
            exchange.getResponseHeaders().add("Content-Length", Integer.toString(CONTENT.length()));
            sendEmpty(exchange, 200);
        } else {
            sendFirstByte(exchange);
            exchange.getResponseBody().write(CONTENT.substring(1).getBytes(UTF_8));
            exchange.close();
        }
    }

    private static void sendEmpty(HttpExchange exchange, int status) throws IOException {
        exchange.sendResponseHeaders(status, -1);
        exchange.close();
    }

    private static void sendFirstByte(HttpExchange exchange) throws IOException {
        exchange.sendResponseHeaders(200, CONTENT.length());
        exchange.getResponseBody().write(CONTENT.charAt(0));
        exchange.getResponseBody().flush();
    }

    private static String read(BlockStore store) throws IOException {
        try (InputStream in = store.open("file", 0, CONTENT.length())) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private BlockStore open(int timeoutMs, int... hosts) throws IOException {
        return open(timeoutMs, name(hosts));
    }

    private BlockStore open(int timeoutMs, HostLookups.Resolver names) throws IOException {
        Path keys = Files.writeString(
                directory.resolve("keys"), "[default]\naws_access_key_id=a\naws_secret_access_key=b\n");
        String args = "bucket=sets region=r connections_max=4 timeout_ms=" + timeoutMs + " credentials_file=" + keys
                + " endpoint=http://store.test:" + port;
        BlockStore store = new S3BlockStore(
                S3Settings.of(BlockService.of("several", S3BlockStoreType.NAME, args), Optional.empty()),
                new HostLookups(names));
        open.add(0, store::close);
        return store;
    }

    private ServerSocket listen(int host) throws IOException {
        ServerSocket listener = new ServerSocket(port, 1, loopback(host));
        open.add(listener);
        port = listener.getLocalPort();
        return listener;
    }

    /** A backlog of one holds two connections. */
    private void dropPackets(ServerSocket listener) throws IOException {
        for (int i = 0; i < 2; i++) {
            open.add(new Socket(listener.getInetAddress(), listener.getLocalPort()));
        }
    }

    private static HostLookups.Resolver name(int... hosts) throws IOException {
        InetAddress[] addresses = new InetAddress[hosts.length];
        for (int i = 0; i < hosts.length; i++) {
            addresses[i] = loopback(hosts[i]);
        }
        return host -> addresses;
    }

    private static InetAddress loopback(int host) throws IOException {
        return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host});
    }
}

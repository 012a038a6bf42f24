package dev.sluice.bulkload.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.sluice.bulkload.store.BlockService;
import dev.sluice.bulkload.store.BlockStore;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** An endpoint whose name has several addresses. Linux has many loopback addresses, and drops the SYNs of a full backlog. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@Timeout(60)
final class S3AddressesTest {
    private final List<Closeable> open = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        for (Closeable each : open) {
            each.close();
        }
    }

    /** The store's timeout exceeds the test's, so no connection may wait for it. */
    @Test
    void noConnectionWaitsForAnAddressThatDropsPackets(@TempDir Path directory) throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(loopback(1), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().add("Connection", "close");
                exchange.getResponseHeaders().add("Content-Length", "7");
                exchange.sendResponseHeaders(200, -1);
            }
        });
        server.start();
        open.add(() -> server.stop(0));
        int port = server.getAddress().getPort();
        dropPackets(listen(2, port));
        Path keys = Files.writeString(
                directory.resolve("keys"), "[default]\naws_access_key_id=a\naws_secret_access_key=b\n");
        String args = "bucket=sets region=r timeout_ms=600000 credentials_file=" + keys + " endpoint=http://store.test:"
                + port;

        try (BlockStore store = new S3BlockStore(
                S3Settings.of(BlockService.of("two", S3BlockStoreType.NAME, args), Optional.empty()),
                name(loopback(2), loopback(1)))) {
            for (int i = 0; i < 10; i++) {
                assertThat(store.size("file")).isEqualTo(7);
            }
        }
    }

    @Test
    void addressesThatAreTooSlowForAProbeTakeTurns() throws Exception {
        ServerSocket first = listen(1, 0);
        int port = first.getLocalPort();
        dropPackets(first);
        dropPackets(listen(2, port));
        ReachableFirstResolver resolver = new ReachableFirstResolver(name(loopback(1), loopback(2)), 1);

        List<InetSocketAddress> before = resolver.resolve("store.test", port);

        assertThat(resolver.resolve("store.test", port)).containsExactly(before.get(1), before.get(0));
    }

    @Test
    void aSingleAddressIsNotProbed() throws Exception {
        ServerSocket only = listen(1, 0);
        only.setSoTimeout(1);

        assertThat(new ReachableFirstResolver(name(loopback(1)), 30_000).resolve("store.test", only.getLocalPort()))
                .hasSize(1);
        assertThatThrownBy(only::accept).isInstanceOf(SocketTimeoutException.class);
    }

    private ServerSocket listen(int host, int port) throws IOException {
        ServerSocket listener = new ServerSocket(port, 1, loopback(host));
        open.add(listener);
        return listener;
    }

    /** A backlog of one holds two connections. */
    private void dropPackets(ServerSocket listener) throws IOException {
        for (int i = 0; i < 2; i++) {
            open.add(new Socket(listener.getInetAddress(), listener.getLocalPort()));
        }
    }

    private static HostLookups name(InetAddress... addresses) {
        return new HostLookups(host -> addresses);
    }

    private static InetAddress loopback(int host) throws IOException {
        return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host});
    }
}

package dev.sluice.bulkload.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.sluice.bulkload.store.BlockService;
import dev.sluice.bulkload.store.BlockStore;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One mock on the loopback interface plays the container agent, the instance metadata service and the bucket. */
class S3CredentialAgentsTest {
    /** Instead of a status: the connection is closed without a response. */
    private static final int RESET = 0;

    private static final String PRINT_CREDENTIALS =
            "echo '{\"Version\":1,\"AccessKeyId\":\"process\",\"SecretAccessKey\":\"only-for-this-test\"}'";

    @TempDir
    Path directory;

    private final Deque<Runnable> undo = new ArrayDeque<>();
    private final Queue<String> signatures = new ConcurrentLinkedQueue<>();
    private HttpServer server;
    private BlockStore store;
    private volatile int containerStatus = 200;
    private volatile int instanceStatus = 200;
    private volatile int tokenStatus = 200;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                answer(exchange);
            }
        });
        server.start();
        set("aws.sharedCredentialsFile", directory.resolve("none").toString());
        set("aws.configFile", directory.resolve("none").toString());
        // In this order, and undone in reverse, so that the real address is never used.
        set("aws.ec2MetadataServiceEndpoint", url());
        set("aws.disableEc2Metadata", "false");
        store = new S3BlockStoreType()
                .open(BlockService.of("lake", S3BlockStoreType.NAME, "bucket=sets region=r endpoint=" + url()));
    }

    @AfterEach
    void stop() {
        store.close();
        undo.forEach(Runnable::run);
        server.stop(0);
    }

    @ParameterizedTest
    @CsvSource({
        "503, TRANSIENT, HTTP 503",
        "429, TRANSIENT, HTTP 429",
        RESET + ", TRANSIENT, not responding",
        "403, PERMANENT, HTTP 403"
    })
    void aFailureOfTheContainerAgentIsClassified(int status, Kind kind, String words) throws Exception {
        set("aws.containerCredentialsFullUri", url() + "/container");
        instanceStatus = 404;
        containerStatus = status;

        assertFails(kind, words);

        containerStatus = 200;
        assertSignedBy("container");
    }

    @Test
    void anOutageOfTheContainerAgentDoesNotSwitchToTheRoleOfTheMachine() throws Exception {
        set("aws.containerCredentialsFullUri", url() + "/container");
        containerStatus = 503;

        assertFails(Kind.TRANSIENT, "HTTP 503");

        containerStatus = 200;
        assertSignedBy("container");
    }

    /** A machine outside EC2 must be told at once that it has no credentials. */
    @ParameterizedTest
    @CsvSource({
        "200, 503, TRANSIENT, HTTP 503",
        "429, 429, TRANSIENT, HTTP 429",
        "503, 401, TRANSIENT, HTTP 401",
        "200, 404, PERMANENT, set credentials_file=",
        "403, 403, PERMANENT, set credentials_file=",
        RESET + ", " + RESET + ", PERMANENT, set credentials_file="
    })
    void aFailureOfTheInstanceMetadataServiceIsClassified(int ofToken, int status, Kind kind, String words)
            throws Exception {
        tokenStatus = ofToken;
        instanceStatus = status;

        assertFails(kind, words);

        tokenStatus = 200;
        instanceStatus = 200;
        assertSignedBy("instance");
    }

    /** Only builds the client, which sends nothing to a bucket. */
    @Test
    void anOutageOfTheInstanceMetadataServiceDoesNotDecideTheRegion() throws Exception {
        S3Settings settings =
                S3Settings.of(BlockService.of("lake", S3BlockStoreType.NAME, "bucket=sets"), Optional.empty());
        set("aws.region", "");
        try (S3ClientSource clients = new S3ClientSource(settings, new HostLookups(InetAddress::getAllByName))) {
            instanceStatus = 503;
            assertThatThrownBy(clients::get).isInstanceOf(S3Credentials.MissingException.class);

            instanceStatus = 200;
            assertThat(clients.get().serviceClientConfiguration().region().id()).isEqualTo("eu-north-1");
        }
    }

    /** The SDK reports output that is not JSON as an {@link IOException}, whose message quotes the output. */
    @Test
    void aCredentialProcessWithInvalidOutputIsNotAnOutage() throws Exception {
        useProcess("echo topsecret");
        instanceStatus = 404;
        BlockStoreException failure = catchThrowableOfType(BlockStoreException.class, () -> store.list("dir"));
        assertThat(failure).hasMessageNotContaining("topsecret");
        assertThat(failure.kind()).isEqualTo(Kind.PERMANENT);

        instanceStatus = 200;
        assertSignedBy("instance");
    }

    /** A credential process may prompt the user. */
    @Test
    void concurrentFirstRequestsRunTheCredentialProcessOnce() throws Exception {
        Path runs = directory.resolve("runs");
        useProcess("echo run >> " + runs + "; " + PRINT_CREDENTIALS);
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            Callable<List<String>> request = () -> store.list("dir");
            for (Future<List<String>> names : threads.invokeAll(Collections.nCopies(8, request))) {
                assertThat(names.get()).isEmpty();
            }
        } finally {
            threads.shutdownNow();
        }
        assertThat(Files.readAllLines(runs)).hasSize(1);
    }

    @Test
    void anInterruptDoesNotSwitchToTheRoleOfTheMachine() throws Exception {
        // The first run closes its output, and lasts until its file is deleted.
        Path started = directory.resolve("started");
        useProcess("[ -e " + started + " ] || { exec >&-; touch " + started + "; while [ -e " + started
                + " ]; do sleep 0.1; done; exit; }; " + PRINT_CREDENTIALS);
        FutureTask<BlockStoreException> failure =
                new FutureTask<>(() -> catchThrowableOfType(BlockStoreException.class, () -> store.list("dir")));
        Thread thread = new Thread(failure);
        thread.start();
        await().until(() -> Files.exists(started));
        thread.interrupt();

        assertThat(failure.get()).extracting(BlockStoreException::kind).isEqualTo(Kind.TRANSIENT);
        assertSignedBy("process");
    }

    private void useProcess(String script) throws IOException {
        Path file = Files.writeString(directory.resolve("process"), script);
        Path config = directory.resolve("config");
        Files.writeString(config, "[default]\ncredential_process = exec sh " + file + "\n");
        set("aws.configFile", config.toString());
    }

    private void assertFails(Kind kind, String words) {
        BlockStoreException failure = catchThrowableOfType(BlockStoreException.class, () -> store.list("dir"));
        assertThat(failure).hasMessageContaining(words);
        assertThat(failure.kind()).isEqualTo(kind);
    }

    private void assertSignedBy(String accessKeyId) throws BlockStoreException {
        assertThat(store.list("dir")).isEmpty();
        assertThat(signatures).singleElement().asString().contains("Credential=" + accessKeyId + "/");
    }

    private void set(String property, String value) {
        String before = System.setProperty(property, value);
        undo.push(before == null ? () -> System.clearProperty(property) : () -> System.setProperty(property, before));
    }

    private String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void answer(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        if (path.equals("/container")) {
            respond(exchange, containerStatus, credentials("container"));
        } else if (path.equals("/latest/api/token")) {
            respond(exchange, tokenStatus, "token");
        } else if (path.startsWith("/latest/dynamic/")) {
            respond(exchange, instanceStatus, "{\"region\":\"eu-north-1\"}");
        } else if (path.startsWith("/latest/")) {
            respond(exchange, instanceStatus, path.endsWith("/") ? "role" : credentials("instance"));
        } else {
            signatures.add(exchange.getRequestHeaders().getFirst("Authorization"));
            respond(exchange, 200, "<ListBucketResult/>");
        }
    }

    private static String credentials(String accessKeyId) {
        return "{\"AccessKeyId\":\"" + accessKeyId
                + "\",\"SecretAccessKey\":\"only-for-this-test\",\"Token\":\"t\",\"Expiration\":\"2100-01-01T00:00:00Z\"}";
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        if (status != RESET) {
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write((status == 200 ? body : "{}").getBytes(UTF_8));
        }
    }
}

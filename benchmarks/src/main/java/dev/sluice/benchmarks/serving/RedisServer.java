package dev.sluice.benchmarks.serving;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.sluice.benchmarks.measure.MeasuredProcess;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.dist.onebox.FreePorts;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** The process of a peer that speaks the Redis protocol on a loopback port. */
abstract class RedisServer implements Store {
    static final String HOST = "127.0.0.1";
    static final long POLL_MS = 50;

    private static final long START_MS_MAX = 60_000;

    final Path directory;
    final StopSignal stop;
    final int port;

    private final Entities data;
    private @Nullable Process process;

    RedisServer(Entities data, Path directory, StopSignal stop) throws IOException {
        this.data = data;
        this.directory = directory;
        this.stop = stop;
        this.port = FreePorts.find(1).get(0).port();
    }

    /** Starts the program with a configuration file, in place of the running process, and waits until it answers. */
    final void start(String... settings) throws IOException, StoppedException {
        close();
        Path config = directory.resolve("server.conf");
        Path log = directory.resolve("server.log");
        Files.writeString(config, "bind " + HOST + "\nport " + port + "\n" + String.join("\n", settings) + "\n");
        List<String> command = command(config);
        Process started = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        process = started;
        boolean answers = false;
        try {
            for (long waitedMs = 0; !answers; waitedMs += POLL_MS) {
                if (!started.isAlive() || waitedMs > START_MS_MAX) {
                    throw new IOException(command.get(0) + " did not start: " + Files.readString(log));
                }
                stop.sleep(POLL_MS);
                answers = answers(port, RedisClient::connect);
            }
        } finally {
            if (!answers) {
                close();
            }
        }
    }

    public int port() {
        return port;
    }

    abstract List<String> command(Path config);

    /** Returns a field of the server's INFO. */
    final String info(String field) {
        try (Jedis jedis = RedisClient.connect(port)) {
            return jedis.info()
                    .lines()
                    .filter(line -> line.startsWith(field + ":"))
                    .map(line -> line.substring(field.length() + 1))
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("INFO has no field " + field));
        }
    }

    @Override
    public double load() throws IOException, StoppedException {
        return pipe(writeInput());
    }

    /** Sends the file of {@link #writeInput}, and deletes it. Returns the seconds that the server took. */
    public double pipe(Path input) throws IOException, StoppedException {
        List<String> command =
                List.of("sh", "-c", "exec valkey-cli -h " + HOST + " -p " + port + " --pipe <" + input.getFileName());
        double seconds = MeasuredProcess.run(command, directory, directory.resolve("load.log"), stop)
                .seconds();
        Files.delete(input);
        return seconds;
    }

    @Override
    public final List<Long> pids() {
        return List.of(Objects.requireNonNull(process).pid());
    }

    @Override
    public final Client connect() {
        return new RedisClient(port, data);
    }

    @Override
    public final void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    static boolean answers(int port, IntFunction<Jedis> connector) {
        try (Jedis jedis = connector.apply(port)) {
            return jedis.ping().equals("PONG");
        } catch (JedisConnectionException e) {
            return false;
        }
    }

    /** Writes the commands that store all entities. */
    public Path writeInput() throws IOException, StoppedException {
        Path file = directory.resolve("commands.resp");
        byte[] start = (data.hasFields()
                        ? "*" + (2 + 2 * data.fields().size()) + "\r\n$4\r\nHSET\r\n"
                        : "*3\r\n$3\r\nSET\r\n")
                .getBytes(US_ASCII);
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file), 1 << 16)) {
            for (int entity = 0; entity < data.count(); entity++) {
                stop.throwIfStopped();
                out.write(start);
                writeArgument(out, data.key(RedisClient.KEY_PREFIX, entity));
                for (int field = 0; field < data.fields().size(); field++) {
                    if (data.hasFields()) {
                        writeArgument(out, data.fields().get(field));
                    }
                    writeArgument(out, data.value(entity, field));
                }
            }
        }
        return file;
    }

    private static void writeArgument(OutputStream out, byte[] argument) throws IOException {
        out.write(("$" + argument.length + "\r\n").getBytes(US_ASCII));
        out.write(argument);
        out.write('\r');
        out.write('\n');
    }
}

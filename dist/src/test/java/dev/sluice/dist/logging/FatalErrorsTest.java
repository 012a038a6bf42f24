package dev.sluice.dist.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.sluice.common.time.ThreadEventLoop;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a fatal error on any thread, even if caught, makes the process print the cause and exit so it is restarted. */
@Tag("process")
class FatalErrorsTest {
    private static final String FATAL_MESSAGE = "Fatal error, exiting with code 3";

    @Test
    void loggedBufferOutOfMemoryIsFatal() throws Exception {
        Ended server = run("buffers");
        assertEquals(3, server.exitCode(), server.log());
        assertTrue(server.log().contains("java.lang.OutOfMemoryError"), server.log());
        assertTrue(server.log().contains(FATAL_MESSAGE), server.log());
    }

    @Test
    void outOfMemoryInUnobservedFutureIsFatal() throws Exception {
        Ended server = run("future");
        assertEquals(3, server.exitCode(), server.log());
        assertTrue(
                server.log().contains("Terminating due to java.lang.OutOfMemoryError: Java heap space"), server.log());
    }

    @Test
    void uncaughtVirtualMachineErrorIsFatal() throws Exception {
        Ended server = run("thread");
        assertEquals(3, server.exitCode(), server.log());
        assertTrue(server.log().contains("Thread mapped terminated with an uncaught exception"), server.log());
        assertTrue(server.log().contains(FATAL_MESSAGE), server.log());
    }

    @Test
    void taskLocalErrorIsLoggedAndNotFatal() throws Exception {
        Ended server = run("task");
        assertEquals(0, server.exitCode(), server.log());
        assertTrue(server.log().contains("java.lang.StackOverflowError"), server.log());
    }

    @Test
    void theLauncherHasTheSameOptions() throws Exception {
        assertTrue(Files.readString(Path.of("../bin/sluice")).contains(String.join(" ", FatalErrors.JVM_OPTIONS)));
    }

    private record Ended(int exitCode, String log) {}

    private static Ended run(String what) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(FatalErrors.JVM_OPTIONS);
        command.addAll(List.of("-Xmx32m", "-XX:MaxDirectMemorySize=1m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Child.class.getName(), what));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String log = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertTrue(process.waitFor(30, TimeUnit.SECONDS));
        return new Ended(process.exitValue(), log);
    }

    /** A child process with a server's logging and shutdown handling that triggers one failure. */
    static final class Child {
        private static final int MUCH = 1 << 30;

        private Child() {}

        public static void main(String[] args) throws InterruptedException {
            Logging.SERVER.use();
            FatalErrors.exitOnFatalError(Runtime.getRuntime()::halt);
            CountDownLatch done = new CountDownLatch(1);
            try (ThreadEventLoop loop = new ThreadEventLoop("loop")) {
                switch (args[0]) {
                    case "buffers" -> loop.execute(() -> ByteBuffer.allocateDirect(MUCH));
                    case "future" -> {
                        var _ = CompletableFuture.runAsync(
                                () -> System.out.println(new byte[MUCH].length), task -> new Thread(task).start());
                    }
                    case "thread" ->
                        new Thread(
                                        () -> {
                                            throw new InternalError(
                                                    "a fault occurred in an unsafe memory access operation");
                                        },
                                        "mapped")
                                .start();
                    default -> {
                        loop.execute(() -> {
                            throw new StackOverflowError();
                        });
                        loop.execute(done::countDown);
                    }
                }
                done.await();
            }
            System.exit(0);
        }
    }
}

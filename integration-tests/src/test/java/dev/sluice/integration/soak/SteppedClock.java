package dev.sluice.integration.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.common.time.Clock;
import dev.sluice.common.time.SystemClock;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The wall clock that all servers share through libfaketime: the real time plus a number of days. Monotonic clocks keep their real
 * speed, so leases and timeouts are unaffected. The test's own process keeps the real time.
 */
final class SteppedClock implements Clock {
    static final long DAY_SECONDS = Duration.ofDays(1).toSeconds();

    private final Path file;
    private final String library;
    private final long startSeconds = System.currentTimeMillis() / 1000;
    private volatile int day;

    /** Without faketime the calling test is skipped, except in CI, where it fails. */
    SteppedClock(Path file) throws IOException, InterruptedException {
        this.file = file;
        boolean isInstalled = Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, "faketime")));
        assumeTrue(isInstalled || "true".equals(System.getenv("CI")), "needs faketime: apt-get install faketime");
        Process probe = new ProcessBuilder("faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD").start();
        this.library = new String(probe.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(probe.waitFor()).as("exit code of faketime").isZero();
        stepTo(0);
    }

    /** The variables that put a process on this clock. */
    Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD", library,
                "FAKETIME_TIMESTAMP_FILE", file.toString(),
                // All servers see a step at the same moment.
                "FAKETIME_NO_CACHE", "1",
                "FAKETIME_DONT_FAKE_MONOTONIC", "1",
                // This workaround makes the JVM's timed waits return at once.
                "FAKETIME_FORCE_MONOTONIC_FIX", "0",
                "NO_FAKE_STAT", "1");
    }

    /** Deletes the shared memory that libfaketime leaves behind when its process is killed or halts. */
    void cleanUpAfter(Process ended) throws IOException {
        for (String prefix : List.of("faketime_shm_", "sem.faketime_sem_")) {
            Files.deleteIfExists(Path.of("/dev/shm", prefix + ended.pid()));
        }
    }

    void stepTo(int newDay) throws IOException {
        Path next = Files.writeString(Path.of(file + ".new"), "+" + newDay + "d\n");
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        day = newDay;
    }

    int day() {
        return day;
    }

    @Override
    public long nowMs() {
        return new SystemClock().nowMs();
    }

    @Override
    public long wallMs() {
        return System.currentTimeMillis() + day * DAY_SECONDS * 1000;
    }

    /** A time that the clock skips when it steps to that day: half a day from everything that happens. */
    Instant nightBefore(int nextDay) {
        return Instant.ofEpochSecond(startSeconds + nextDay * DAY_SECONDS - DAY_SECONDS / 2);
    }

    /** Returns the simulated day of a server timestamp. */
    int dayOf(long unixSeconds) {
        return (int) ((unixSeconds - startSeconds) / DAY_SECONDS);
    }

    /** The TTL, counted from the real time, with which a row expires half a day after that day has begun. */
    static int ttlThrough(int lastDay) {
        return Math.toIntExact(lastDay * DAY_SECONDS + DAY_SECONDS / 2);
    }
}

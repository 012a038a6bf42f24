package dev.sluice.replica.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.file.FileSystem;
import dev.sluice.common.file.testing.CrashableFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CrashLoopGuardTest {
    private static final Path FILE = Path.of("/data/loads-at-work");

    private final CrashableFileSystem files = new CrashableFileSystem();

    @BeforeEach
    void makeDirectory() throws IOException {
        files.createDirectories(Path.of("/data"));
    }

    private CrashLoopGuard start() {
        return new CrashLoopGuard(files, FILE, Runnable::run);
    }

    /** S4.11. */
    @Test
    void repeatedCrashesDuringLoadsLowerTheConcurrency() {
        List<Integer> slots = new ArrayList<>();
        for (int run = 0; run < 6; run++) {
            CrashLoopGuard deaths = start();
            slots.add(deaths.slots(5));
            deaths.onWorkStarted(7);
            deaths.onWorkEnded();
            deaths.onWorkStarted(7);
        }
        assertThat(slots).containsExactly(5, 5, 2, 1, 1, 1);
        assertThat(start().slots(0)).as("nobody is to download").isZero();
    }

    @Test
    void aCompletedLoadRestoresFullConcurrency() {
        for (int run = 0; run < 3; run++) {
            start().onWorkStarted(7);
        }
        CrashLoopGuard deaths = start();
        deaths.onWorkStarted(7);
        deaths.onWorkEnded();
        assertThat(start().slots(8)).as("ended without work, and with the load").isEqualTo(2);
        deaths.reset();
        assertThat(deaths.slots(8)).isEqualTo(8);
        assertThat(start().slots(8)).isEqualTo(8);
    }

    @Test
    void theNewestLoadAtWorkIsTheSuspect() {
        CrashLoopGuard deaths = start();
        deaths.onWorkStarted(7);
        deaths.onWorkStarted(1_766_000_000_000L);
        deaths.onWorkStarted(8);
        assertThat(start().suspectLoadId()).isEqualTo(1_766_000_000_000L);
    }

    @Test
    void theCountOfAnEarlierReleaseAppliesToEveryLoad() throws IOException {
        try (FileSystem.File file = files.create(FILE)) {
            file.write(ByteBuffer.wrap(new byte[] {'2'}), 0);
        }
        assertThat(start().slots(5)).isEqualTo(2);
        assertThat(start().suspectLoadId()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void anUnreadableCountRestartsFromZero() throws IOException {
        try (FileSystem.File file = files.create(FILE)) {
            file.write(ByteBuffer.wrap(new byte[] {'x'}), 0);
        }
        assertThat(start().slots(5)).isEqualTo(5);
    }
}

package dev.sluice.replica.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.file.testing.CrashableFileSystem;
import dev.sluice.replica.mutation.Mutation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class DecreeIndexTest {
    private static final int RECORD_BYTES = 64;

    /** An entry takes about 100 bytes, so the logs of 300 replicas take less than 40 MB of heap. */
    @Test
    void aFullLogOfTheSmallestMutationsNeedsFewEntries() {
        DecreeIndex index = new DecreeIndex(0);
        for (int segment = 1; segment <= 9; segment++) {
            for (int offset = 0; offset < LogOptions.DEFAULT.segmentBytesMax(); offset += RECORD_BYTES) {
                index.add(segment, SegmentFormat.HEADER_BYTES + offset, RECORD_BYTES);
            }
        }
        assertThat(index.lastDecree()).isGreaterThan(4_000_000);
        assertThat(index.entries()).isLessThan(1_200);
        assertThat(index.runOf(index.startOfTail(256 << 20)).sequence()).isEqualTo(2);
    }

    @Test
    void everyDecreeOfALongSegmentIsFoundBeforeAndAfterReopening() throws IOException {
        CrashableFileSystem files = new CrashableFileSystem();
        Path directory = Path.of("/log");
        List<Mutation> mutations = LongStream.rangeClosed(1, 10_000)
                .mapToObj(decree -> MutationLogContract.mutation(decree, 1))
                .toList();
        for (int run = 0; run < 2; run++) {
            try (MutationLog log = SegmentedMutationLog.open(files, directory, LogOptions.DEFAULT, Runnable::run)) {
                if (run == 0) {
                    log.append(mutations, true, new MutationLogContract.Outcome());
                }
                assertThat(MutationLogContract.values(log.read(1, Integer.MAX_VALUE)))
                        .isEqualTo(MutationLogContract.values(mutations));
                for (long decree = 1; decree <= 10_000; decree += 97) {
                    assertThat(log.read(decree, 1)).extracting(Mutation::decree).containsExactly(decree);
                }
            }
        }
    }
}

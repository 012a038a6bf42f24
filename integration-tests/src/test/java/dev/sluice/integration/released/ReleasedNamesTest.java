package dev.sluice.integration.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that every command, option, route and metric of an earlier release still exists. Additions are allowed. */
@Tag("process")
final class ReleasedNamesTest {
    @TempDir
    private Path directory;

    @Test
    void nothingThatAReleaseHadIsGone() throws Exception {
        SortedSet<String> now = ReleasedNames.of(directory);

        for (Path release : Releases.all()) {
            List<String> recorded = Files.readAllLines(release.resolve("faces.txt")).stream()
                    .map(ReleasedNamesTest::inCurrentWording)
                    .toList();
            SortedSet<String> gone = new TreeSet<>(recorded);
            gone.removeAll(now);
            assertThat(recorded).hasSizeGreaterThan(700);
            assertThat(gone).as("had by release %s", release.getFileName()).isEmpty();
        }
    }

    /** An option's type is pinned by its description, which is prose. A number of bytes accepts every integer that it did before. */
    private static String inCurrentWording(String line) {
        return line.replace("a number, or one with", "a number with an optional suffix")
                .replace("list, separated by commas", "comma-separated list")
                .replace(
                        "bulk_load_bytes_per_second_max: integer",
                        "bulk_load_bytes_per_second_max: bytes (a number with an optional suffix K, M, G, T)");
    }
}

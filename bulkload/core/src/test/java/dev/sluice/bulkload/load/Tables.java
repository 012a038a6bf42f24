package dev.sluice.bulkload.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.transitions.testing.TransitionTables;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Every event in every phase, compared with the tables that a newcomer reads first. {@code -Dsluice.transitions.update=true}
 * writes them anew; the difference is what gets reviewed.
 */
public final class Tables {
    private Tables() {}

    public static void row(StringBuilder table, String state, String event, String outcome) {
        TransitionTables.row(table, state, event, outcome);
    }

    public static void compare(String name, StringBuilder table) throws IOException {
        Path file = Path.of("src/test/resources/dev/sluice/bulkload/load", name);
        assertThat(table.toString()).isEqualTo(TransitionTables.expected(file, table));
    }
}

package dev.sluice.meta.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.meta.load.ServedData;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** B.30: the write history lacks the writes that came with an app checkpoint. The app is created at hour 3. See {@link AppStory}. */
final class RestoredWritesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            4 replace@1, 5 merge                   | 0
            4 restore@1                            | 2
            4 restore@1 guarded                    | 2
            4 restore@1 undated                    | 3
            4 restore@1 unwritten                  | 0
            4 restore@1, 6 replace@5, 8 replace@7  | 2
            4 restore@1, 6 replace                 | 0
            4 restore@1, 6 replace, 7 rollback@4   | 2
            4 replace, 7 patch@5, 9 replace@8      | 6
            # Loads that have left the history give an upper bound.
            4 restore@1, 6 replace@5, 7 merges     | 4
            4 replace, 7 patch@5 guarded, 8 merges | 8
            4 restore@1, 5 merges, 6 replace       | 0
            4 replace@1, 5 merges                  | 0
            # Guarded writes count, whatever the checkpoint says about its end.
            4 restore@1 guarded unwritten          | 3
            """)
    void aCheckpointLimitsTheAsOfTimeUntilItsWritesAreDiscarded(String steps, int earliestHour) {
        assertThat(after(steps).endMs()).isEqualTo(AppStory.at(earliestHour));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            4 replace, 9 checkpoint@6                            | false
            4 replace, 5 replace@4, 9 checkpoint@6               | true
            4 replace, 7 replace@4, 9 checkpoint@6               | false
            4 replace, 5 replace@4, 9 patch@6                    | false
            4 replace, 5 failed, 6 merge, 9 checkpoint@6         | false
            4 replace, 5 replace@4, 6 rollback@4, 9 checkpoint@6 | false
            """)
    void aRollbackCannotKeepTheWritesThatOnlyACheckpointHas(String steps, boolean areLacked) {
        assertThat(after(steps).areLackedBy(AppStory.at(4))).isEqualTo(areLacked);
    }

    private static RestoredWrites after(String steps) {
        ServedData served = new AppStory().play(1, 3, steps);
        return new RestoredWrites(served.app(), served.history());
    }
}

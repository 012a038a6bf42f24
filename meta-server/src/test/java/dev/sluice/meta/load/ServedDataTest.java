package dev.sluice.meta.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.status.AppSummary;
import dev.sluice.meta.state.AppStory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a status says about the rows of an app. See {@link AppStory}, whose tables have two rows for each record. */
final class ServedDataTest {
    private final AppStory story = new AppStory();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # loads                                            | base's hour | records | rows | merges | columns
            ''                                                 |             |         |      | 0      | ''
            3 replace                                          | 3           |         |      | 0      | ''
            3 replace 9 rows                                   | 3           |         | 9    | 0      | ''
            3 replace 9 city                                   | 3           | 9       | 18   | 0      | city
            3 replace 9 city, 4 replace 5 email                | 4           | 5       | 10   | 0      | email
            3 replace 9 city, 4 replace 5 email, 5 rollback@3  | 3           | 9       | 18   | 0      | city
            3 replace 9 city, 4 failed 5 email                 | 3           | 9       | 18   | 0      | city
            3 replace 9 city, 4 merge 5 email                  | 3           | 9       | 18   | 1      | city email
            3 replace 5 city, 4 merge 9 email                  | 3           | 9       | 18   | 1      | city email
            # An app that was never replaced counts its largest load.
            3 merge 9 city                                     | 3           | 9       | 18   | 0      | city
            3 merge 5 city, 4 merge 9 city, 5 merge            | 4           | 9       | 18   | 2      | ''
            # The size outlasts the history.
            3 replace 9 city, 4 failures                       |             | 9       | 18   | 0      | city
            3 replace 9 city, 4 failures, 5 merge 5 city       | 5           | 9       | 18   | 1      | city
            """)
    void aSummaryDescribesOnlyTheLoadsThatAreServed(
            String loads, Integer baseHour, Long records, Long rows, int merges, String columns) {
        AppSummary.Served served = story.play(1, 1, loads).summarize(story.state(), false, true);

        assertThat(served.base() == null ? null : served.base().id())
                .isEqualTo(baseHour == null ? null : AppStory.at(baseHour));
        assertThat(served.records()).isEqualTo(records);
        assertThat(served.rows()).isEqualTo(rows);
        assertThat(served.merges()).isEqualTo(merges);
        assertThat(String.join(" ", served.columns())).isEqualTo(columns);
    }

    @Test
    void theSummaryOfAllAppsOmitsTheColumns() {
        assertThat(story.play(1, 1, "3 replace 9 city")
                        .summarize(story.state(), false, false)
                        .columns())
                .isEmpty();
    }
}

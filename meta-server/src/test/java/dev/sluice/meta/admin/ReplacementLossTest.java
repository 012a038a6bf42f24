package dev.sluice.meta.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.Gpid;
import dev.sluice.meta.admin.ReplacementLoss.LastWrites;
import dev.sluice.meta.load.ServedData;
import dev.sluice.meta.state.App;
import dev.sluice.meta.state.AppCheckpoints;
import dev.sluice.meta.state.AppStory;
import dev.sluice.meta.state.Checkpoint;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** App 2, created at hour 10, takes the name of app 1. See {@link AppStory}. */
final class ReplacementLossTest {
    private static final LastWrites NO_WRITES = writes(0, false);

    private final AppStory story = new AppStory();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # old app           | last write | guarded | new app                  | loses writes
            ''                  | 7          | true    | 11 replace@8             | false
            ''                  | 8          | false   | 11 replace@8             | true
            ''                  | 7          | true    | 11 restore@8             | false
            ''                  | 7          | false   | 11 replace               | false
            ''                  | 7          | true    | 11 replace               | true
            ''                  | 11         | false   | 13 replace@12            | true
            ''                  | 7          | false   | 11 replace@6, 12 merge@9 | true
            ''                  | 7          | false   | 11 replace@6, 12 merges  | true
            ''                  | 7          | false   | 11 merge@6, 12 merges    | true
            3 replace@2 A       | 7          | false   | 11 replace@8 B           | false
            3 replace@2 A       | 7          | false   | 11 replace@8 A           | true
            3 replace@2 A       | 7          | false   | 11 merge@8 A             | true
            3 restore@1 guarded | 0          | false   | 11 replace               | true
            9 replace@8 A       | 7          | false   | 11 replace@6 A           | true
            """)
    void theNewAppMustHaveEveryClientWrite(String old, int lastWrite, boolean isGuarded, String next, boolean loses) {
        ReplacementLoss loss = replacement(old, 10, next);

        assertThat(loss.find(writes(lastWrite, isGuarded)).stream())
                .hasSize(loses ? 1 : 0)
                .allMatch(refusal -> refusal.contains("--force"));
        assertThat(loss.findWarningOfWrites(writes(lastWrite, isGuarded)).isPresent())
                .isEqualTo(loses);
    }

    /** Every load takes half an hour. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # old app                          | new app                      | is refused
            ''                                 | ''                           | false
            3 replace                          | ''                           | true
            ''                                 | 11 replace, 12 failed        | true
            ''                                 | 11 failed, 12 merge          | true
            ''                                 | 11 failed, 12 replace        | false
            ''                                 | 11 merge                     | false
            ''                                 | 11 replace, 12 partial       | true
            9 replace@7 A                      | 11 replace@8 B               | false
            9 replace@8 A                      | 11 replace@7 B               | true
            9 replace@8 A                      | 11 replace@7 A               | true
            9 replace@7 A                      | 11 restore@8                 | true
            9 replace@7 A                      | 11 restore@8, 12 merge@9     | true
            9 replace@7 A                      | 11 replace@8, 12 merge       | false
            9 restore@7                        | 11 replace@8                 | false
            9 restore@7                        | 11 restore@7                 | false
            9 restore@7                        | 11 restore@6                 | true
            8 replace                          | 11 replace@8                 | true
            8 replace                          | 11 replace@8.5               | false
            3 replace, 9 failed                | 11 replace@8                 | false
            3 replace, 4 replace, 9 rollback@3 | 11 replace@8                 | true
            8 merge, 9 replace@6               | 11 replace@7                 | false
            8 merge, 9 merge@6                 | 11 replace@7                 | true
            11 replace                         | 13 replace@12                | false
            11 merge                           | 13 replace@12                | true
            11 merge@9                         | 13 replace                   | true
            9 replace@8 A                      | 11 replace A                 | false
            9 merge@8 M                        | 11 replace@7, 12 merge@8 M   | false
            9 merge@8 M                        | 11 replace@7, 12 merge@8 N   | true
            3 restore@1 A                      | 11 replace@8 A               | true
            9 lost                             | 11 replace@8                 | true
            9 merge, 12 failures               | 11 replace@8                 | true
            12 replace@7                       | 11 replace, 13 merge@12      | true
            9 replace@7                        | 11 checkpoint@8 as-of        | true
            9 replace@7                        | 11 restore@9.5, 12 merge@9   | true
            9 patch@8                          | 11 replace@8                 | true
            11 replace A                       | 12 replace@11 A              | true
            3 untimed                          | 11 replace@8                 | true
            3 replace@2 A, 5 merge@4 M         | 11 replace@2 A, 12 merge@4 M | false
            3 replace@2 A                      | 11 replace@8 A               | false
            """)
    void theNewAppMustHaveEveryLoadedChange(String old, String next, boolean isRefused) {
        assertThat(replacement(old, 10, next).find(NO_WRITES).stream())
                .hasSize(isRefused ? 1 : 0)
                .allMatch(refusal -> refusal.contains("--force"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            9 merge     | merged rows into app 'app1' at
            9 replace@8 | replaced the rows of app 'app1' with a newer export
            9 restore@8 | replaced the rows of app 'app1' with a newer app checkpoint
            """)
    void aRefusalSaysWhatTheMissingLoadDid(String old, String change) {
        assertThat(replacement(old, 10, "11 replace@7").find(NO_WRITES).orElseThrow())
                .contains(change);
    }

    @ParameterizedTest
    @CsvSource({"0, false", "21, false", "10, true"})
    void anUnknownTimeOrASilentPrimaryMayHideAWrite(long createdHour, boolean isSilent) {
        LastWrites writes = new LastWrites(AppStory.NOW_MS, 0, false, isSilent ? List.of(new Gpid(1, 0)) : List.of());
        ReplacementLoss loss = replacement("", createdHour, "11 replace@8");

        assertThat(loss.find(writes).orElseThrow()).contains("--force");
        assertThat(loss.findWarningOfWrites(writes).orElseThrow()).contains("app2");
        assertThat(loss.writesEndMs(writes)).isEqualTo(isSilent ? AppStory.at(8) : 0);
    }

    @ParameterizedTest
    @CsvSource({"1, false, 8, false", "3, false, 8, true", "1, true, 8, true", "3, false, 7, false"})
    void aCheckpointOfAnotherAppHasNoneOfTheWrites(int owner, boolean isInherited, int hour, boolean isRefused) {
        Checkpoint made = new Checkpoint(
                1, "local", "/b", "a", AppStory.at(hour), AppStory.at(9), false, false, null, isInherited, null);
        ServedData old = story.play(1, 1, "");
        ReplacementLoss loss = new ReplacementLoss(
                story.play(2, 10, "11 restore@8"), old, List.of(new AppCheckpoints(owner, List.of(made), null, 0)));

        assertThat(loss.find(writes(5, false)).isPresent()).isEqualTo(isRefused);
    }

    @ParameterizedTest
    @CsvSource({"1, '', false", "1, ', 13 merge', true", "3, '', true"})
    void onlyTheReplacedAppGetsItsNameBackAndOnlyUntilTheNextLoad(int appId, String later, boolean isRefused) {
        ServedData first = story.play(1, 1, "3 replace");
        ServedData second = story.play(2, 10, "11 restore@8 guarded, 12 renamed@5" + later);
        ServedData incoming = appId == 1 ? first : story.play(appId, 1, "3 replace");

        assertThat(new ReplacementLoss(incoming, second, List.of())
                        .find(NO_WRITES)
                        .isPresent())
                .isEqualTo(isRefused);
    }

    /** B.30: an older export would undo the writes that the new app has only as loaded rows. */
    @Test
    void theNewAppInheritsTheEarliestAsOfTime() {
        ReplacementLoss loss = replacement("3 restore@1", 10, "11 replace@8");

        assertThat(loss.writesEndMs(NO_WRITES)).isEqualTo(AppStory.at(2));
        assertThat(loss.writesEndMs(writes(5, false))).isEqualTo(AppStory.at(5) + 1);
    }

    private ReplacementLoss replacement(String old, long createdHour, String next) {
        App replaced = story.play(1, 1, old).app();
        App app = story.play(2, createdHour, next).app();
        return ReplacementLoss.of(story.state(), app, replaced, AppStory.NOW_MS);
    }

    private static LastWrites writes(int lastHour, boolean isGuarded) {
        return new LastWrites(AppStory.NOW_MS, AppStory.at(lastHour), isGuarded, List.of());
    }
}

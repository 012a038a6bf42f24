package dev.sluice.shell.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsoleCheckTest {
    @ParameterizedTest
    @CsvSource({"70, false", "60, true", "-1, false"})
    void aJobIsInTheBackgroundIfAnotherGroupHasItsTerminal(int foreground, boolean expected) {
        assertThat(ConsoleCheck.isInBackground("71 (a) b) S 60 70 60 34816 " + foreground + " 4194304 0"))
                .isEqualTo(expected);
    }
}

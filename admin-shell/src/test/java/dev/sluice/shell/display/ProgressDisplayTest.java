package dev.sluice.shell.display;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ProgressDisplayTest {
    private final StringWriter out = new StringWriter();

    @Test
    void withoutATerminalEachStepIsPrintedOnce() {
        try (ProgressDisplay display = new ProgressDisplay(new PrintWriter(out), false)) {
            display.showStep(0, List.of("1%"));
            display.showStep(0, List.of("2%"));
            display.showStep(1, List.of("10%", "why"));
            display.clear();
        }

        assertThat(out).hasToString("1%\n10%\nwhy\n");
    }

    @Test
    void onATerminalLinesReplaceThePreviousOnesAndTheLastStay() {
        try (ProgressDisplay display = new ProgressDisplay(new PrintWriter(out), true)) {
            display.showStep(0, List.of("1%", "a", "b"));
            display.showStep(0, List.of("2%"));
            display.showStep(0, List.of("3%"));
        }

        assertThat(screen()).isEqualTo("1%\na\nb\r<1A<J<1A<K2%\r<K3%\n");
    }

    @Test
    void linesAreCutToTheScreenAndErasedAfterItHasNarrowed() {
        AtomicReference<Screen> size = new AtomicReference<>(new Screen(10, 24, false));
        ProgressDisplay display = new ProgressDisplay(new PrintWriter(out), true, size::get, () -> false);
        display.draw(screen -> List.of("0123456789abc", "日本語"));
        size.set(new Screen(4, 24, false));
        display.clear();

        assertThat(screen()).isEqualTo("0123456...\n日本語\r<3A<J<1A<K");
    }

    @Test
    void aBackgroundJobLeavesThePromptAlone() {
        AtomicBoolean isInBackground = new AtomicBoolean();
        ProgressDisplay display =
                new ProgressDisplay(new PrintWriter(out), true, () -> Screen.UNLIMITED, isInBackground::get);
        display.show("1%", 0);
        isInBackground.set(true);
        display.show("2%", 0);
        isInBackground.set(false);
        display.show("3%", 0);

        assertThat(screen()).isEqualTo("1%3%");
    }

    @Test
    void clearedProgressLeavesNothing() {
        try (ProgressDisplay display = new ProgressDisplay(new PrintWriter(out), true)) {
            display.show("1%", 200);
            display.clear();
            display.clear();
        }

        assertThat(screen()).isEqualTo("1%\r<K");
    }

    @Test
    void aTerminalIsUpdatedMoreOftenThanALog() {
        ProgressDisplay log = new ProgressDisplay(new PrintWriter(out), false);
        log.show("1%", 10_000);

        assertThat(log.isDue(19_999)).isFalse();
        assertThat(log.isDue(20_000)).isTrue();
        assertThat(new ProgressDisplay(new PrintWriter(out), true).isDue(200)).isTrue();
    }

    /** Returns the output with {@code <} for the start of each escape sequence. */
    private String screen() {
        return out.toString().replace("\u001b[", "<");
    }
}

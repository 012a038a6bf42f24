package dev.sluice.shell.load;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.input.InputVersion;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.common.time.SystemClock;
import dev.sluice.shell.display.ProgressDisplay;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class InputWatchTest {
    @TempDir
    private Path directory;

    @Test
    void onlyAScriptWaitsForTheWriterOfABadFile() {
        assertThatCode(() -> reportBadFile(true)).doesNotThrowAnyException();
        assertThatThrownBy(() -> reportBadFile(false)).isInstanceOf(StoppedException.class);
    }

    /** The run is stopped, so any wait throws. */
    private void reportBadFile(boolean isTerminal) throws IOException, StoppedException {
        PrintWriter err = new PrintWriter(Writer.nullWriter());
        StopSignal stop = new StopSignal();
        stop.stop();
        try (ProgressDisplay display = new ProgressDisplay(err, isTerminal)) {
            RunConsole console = new RunConsole(
                    err, display, stop, 0, Set.of(), List.of(), new AtomicReference<>(""), Map.of(), false);
            InputWatch watch = new InputWatch(true, false, console, new SystemClock());
            Path file = Files.writeString(directory.resolve("a.csv"), "typo\n");
            watch.watch(new InputVersion(List.of(file), Optional.empty()));
            watch.checkAfterFailure(LoadFailure.Kind.BAD_INPUT);
        }
    }
}

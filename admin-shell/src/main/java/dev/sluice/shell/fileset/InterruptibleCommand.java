package dev.sluice.shell.fileset;

import dev.sluice.bulkload.fileset.SourceException;
import dev.sluice.bulkload.work.StopSignal;
import dev.sluice.bulkload.work.StoppedException;
import dev.sluice.shell.ConsoleCheck;
import dev.sluice.shell.ProgressDisplay;
import java.io.IOException;
import java.io.PrintWriter;

/** A long-running command body that reports progress and can be interrupted. */
@FunctionalInterface
interface InterruptibleCommand {
    /** Returns the exit code. */
    int run(StopSignal stop, ProgressDisplay line) throws SourceException, IOException, StoppedException;

    /** Runs the work and returns its exit code. A failure or interruption is printed as one line. */
    static int run(PrintWriter err, String whenStopped, InterruptibleCommand work) {
        StopSignal stop = new StopSignal();
        ProgressDisplay line = new ProgressDisplay(err, ConsoleCheck.isTerminal());
        try (StopOnExit ignored = new StopOnExit(stop)) {
            return work.run(stop, line);
        } catch (SourceException | IOException e) {
            line.clear();
            err.println("ERROR: " + e.getMessage());
            return 1;
        } catch (StoppedException e) {
            line.clear();
            err.println(whenStopped);
            return 1;
        }
    }
}

package dev.sluice.shell.session;

import dev.sluice.shell.display.ProgressDisplay;
import dev.sluice.shell.display.WorkView;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The polling loop of every command that waits for an operation of the cluster. */
public final class Watch {
    private static final long INTERVAL_MS = 200;
    private static final int QUICK_QUERIES = 5;

    private Watch() {}

    /**
     * Queries until the operation has ended or the user presses Ctrl-C, and returns the last status.
     *
     * @param query must describe the same operation every time, see {@link dev.sluice.client.OperationTracker}
     * @param view shows each status; with JSON output its display prints nothing
     */
    public static <S> S until(
            ShellSession session,
            JsonOption json,
            Supplier<S> query,
            Predicate<S> isEnded,
            BiConsumer<S, ProgressDisplay> view) {
        session.interruption().reset();
        PrintWriter out = session.json(json) ? new PrintWriter(Writer.nullWriter()) : session.out();
        try (ProgressDisplay display = new ProgressDisplay(out, session.isLive())) {
            int queries = 0;
            while (true) {
                S status = query.get();
                view.accept(status, display);
                boolean isLong = session.isForPeople(json) && ++queries > QUICK_QUERIES;
                if (isEnded.test(status) || session.interruption().await(isLong ? WorkView.REFRESH_MS : INTERVAL_MS)) {
                    return status;
                }
            }
        }
    }
}

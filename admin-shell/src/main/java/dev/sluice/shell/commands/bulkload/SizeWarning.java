package dev.sluice.shell.commands.bulkload;

import dev.sluice.client.ClientException;
import dev.sluice.client.LoadConditions;
import dev.sluice.client.LoadSource;
import dev.sluice.shell.cli.ShellFailure;
import dev.sluice.shell.session.ShellSession;
import dev.sluice.wire.bulkload.ExportCheck;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds out, with a dry run, whether the size guard of {@code sluice load} would refuse a replace that has no guard, and which columns lose their values. */
record SizeWarning(Optional<String> ifUnguarded, Optional<String> ofColumns) {
    static final SizeWarning NONE = new SizeWarning(Optional.empty(), Optional.empty());

    /** A minute with the default timeout. A warning must not keep the load from starting. */
    private static final int ATTEMPTS_MAX = 6;

    /** The message of all released meta servers. Its error code is also that of a corrupt set. */
    private static final Pattern REJECTION = Pattern.compile("size guard rejected the file set: (.*?)(\\. Check |$)");

    /** Must be called before the start, because a running load refuses a dry run. */
    static SizeWarning find(ShellSession session, LoadSource source, LoadConditions guard) {
        session.interruption().reset();
        // Only the size matters here. The load itself decides what happens to clients' writes.
        SizeWarning warning = ask(session, source, guard.withDiscardedWrites());
        requireNotInterrupted(session);
        return warning;
    }

    private static SizeWarning ask(ShellSession session, LoadSource source, LoadConditions guard) {
        for (int attempt = 1; ; attempt++) {
            try {
                return new SizeWarning(
                        Optional.empty(),
                        session.tracker()
                                .forecast(source, guard, new ExportCheck())
                                .warning());
            } catch (ClientException e) {
                requireNotInterrupted(session);
                if (attempt == ATTEMPTS_MAX || !session.tracker().isStillForecasting(source, e)) {
                    return new SizeWarning(Optional.of(describe(source.app(), e)), Optional.empty());
                }
            }
        }
    }

    private static void requireNotInterrupted(ShellSession session) {
        if (session.interruption().await(0)) {
            throw new ShellFailure("interrupted: no load was started");
        }
    }

    private static String describe(String app, ClientException failure) {
        Matcher rejection = REJECTION.matcher(failure.hint());
        if (!rejection.find()) {
            return "this load has no size guard, and the size of its set could not be checked: " + failure.getMessage();
        }
        return "this load has no size guard, but 'sluice load' would refuse its set: " + rejection.group(1)
                + ". To undo the load, run 'cancel_bulk_load --app " + app
                + "', or after the publish 'rollback_bulk_load --app " + app
                + "'. --min-size 50 refuses such a set, and --force omits this warning";
    }
}

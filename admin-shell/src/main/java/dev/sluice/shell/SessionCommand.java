package dev.sluice.shell;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** Base class for commands that use the session's cluster and support JSON output. */
abstract class SessionCommand implements Callable<Integer> {
    final ShellSession session;

    @Mixin
    JsonOption json;

    SessionCommand(ShellSession session) {
        this.session = session;
    }
}

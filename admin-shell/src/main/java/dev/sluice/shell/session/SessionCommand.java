package dev.sluice.shell.session;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** Base class for commands that use the session's cluster and support JSON output. */
public abstract class SessionCommand implements Callable<Integer> {
    protected final ShellSession session;

    @Mixin
    protected JsonOption json;

    protected SessionCommand(ShellSession session) {
        this.session = session;
    }
}

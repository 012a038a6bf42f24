package dev.sluice.shell.session;

import picocli.CommandLine.Parameters;

/** Base class for commands whose first argument is an app name. */
public abstract class AppCommand extends SessionCommand {
    @Parameters(paramLabel = "<app_name>", description = "Name of the app.")
    protected String app;
}

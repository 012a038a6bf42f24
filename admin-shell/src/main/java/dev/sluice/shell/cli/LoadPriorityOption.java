package dev.sluice.shell.cli;

import picocli.CommandLine.Option;

/** The option {@code --priority} of the commands that start a load. */
public final class LoadPriorityOption {
    @Option(
            names = "--priority",
            defaultValue = "0",
            paramLabel = "N",
            description =
                    "Priority from -9 to 9 (default: 0). Loads of higher priority get the download slots first; loads of lower priority yield theirs, and resume later.")
    private int priority;

    public int value() {
        return priority;
    }
}

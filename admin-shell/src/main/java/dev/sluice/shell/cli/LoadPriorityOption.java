package dev.sluice.shell.cli;

import picocli.CommandLine.Option;

/** The option {@code --priority} of the commands that start a load. */
public final class LoadPriorityOption {
    @Option(
            names = "--priority",
            defaultValue = "0",
            paramLabel = "N",
            description = {
                "Priority from -9 to 9 (default: 0). When replicas wait for a download slot,",
                "loads of higher priority go first; every fourth slot goes to the replica",
                "that has waited longest."
            })
    private int priority;

    public int value() {
        return priority;
    }
}

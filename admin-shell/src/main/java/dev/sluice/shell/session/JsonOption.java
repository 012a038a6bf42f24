package dev.sluice.shell.session;

import picocli.CommandLine.Option;

/** {@code -j}: print JSON. */
public final class JsonOption {
    @Option(
            names = {"-j", "--json"},
            description = "Print JSON.")
    boolean json;
}

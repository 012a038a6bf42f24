package dev.sluice.dist;

import dev.sluice.common.rpc.FormatVersions;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code sluice version}. */
@Command(
        name = "version",
        description = "Prints the version.",
        mixinStandardHelpOptions = true,
        versionProvider = VersionCommand.Provider.class)
final class VersionCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        spec.commandLine().getOut().println(Provider.text());
    }

    /** Reads the version from the jar manifest. */
    static final class Provider implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {text()};
        }

        static String text() {
            String version = Sluice.class.getPackage().getImplementationVersion();
            return "sluice " + (version == null ? "(not packaged)" : version) + ", Java " + Runtime.version()
                    + ", reads format versions " + FormatVersions.FIRST + " to " + FormatVersions.NEWEST;
        }
    }
}

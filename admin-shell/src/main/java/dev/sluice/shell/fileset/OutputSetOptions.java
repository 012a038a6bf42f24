package dev.sluice.shell.fileset;

import dev.sluice.bulkload.fileset.FileSetLocation;
import dev.sluice.bulkload.fileset.SourceException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Options that specify where to write a set: root, cluster and app, as in {@code start_bulk_load}. */
final class OutputSetOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = {"-r", "--root"},
            paramLabel = "<dir|uri>",
            description =
                    "Required. Output root (the root path of start_bulk_load): a directory, or s3://<bucket>/<path> or"
                            + " hdfs://<name node>/<path> if support for that store is installed.")
    private @Nullable String root;

    @Option(
            names = {"-c", "--cluster"},
            defaultValue = "onebox",
            paramLabel = "<name>",
            description = "Cluster name in the path (default: ${DEFAULT-VALUE}).")
    private String cluster;

    @Option(
            names = {"-a", "--app"},
            paramLabel = "<app_name>",
            description = "Required. App name.")
    private @Nullable String app;

    @Option(names = "--store-args", split = " ", paramLabel = "<args>", description = OpenFileSet.STORE_ARGS)
    private @Nullable List<String> storeArgs;

    String app() {
        return required(app, "--app=<app_name>");
    }

    private String root() {
        return required(root, "--root=<dir|uri>");
    }

    /** The parser does not enforce these options, because a preview needs none of them. */
    private String required(@Nullable String value, String option) {
        if (value == null) {
            throw new ParameterException(spec.commandLine(), "Missing required option: '" + option + "'");
        }
        return value;
    }

    /** Opens the store. Throws {@link IllegalArgumentException} or {@link SourceException} if the location is invalid. */
    OpenFileSet open() throws SourceException {
        return open(false);
    }

    /** @param hasRemoteInput true if the store arguments may be meant for the input alone */
    OpenFileSet open(boolean hasRemoteInput) throws SourceException {
        return OpenFileSet.below(root(), cluster, app(), hasRemoteInput ? storeArgsFor(root()) : storeArgs());
    }

    List<String> storeArgs() {
        return storeArgs == null ? List.of() : storeArgs;
    }

    private List<String> storeArgsFor(String place) {
        return place.contains("://") && !place.startsWith("file:") ? storeArgs() : List.of();
    }

    /** Returns the location of another set in the output's store. Throws {@link IllegalArgumentException} if it is in another store. */
    FileSetLocation locate(OpenFileSet output, String other) throws SourceException {
        try (OpenFileSet opened = OpenFileSet.of(other, storeArgsFor(other))) {
            if (!opened.text().equals(output.store().describe(opened.location().directory()))) {
                throw new IllegalArgumentException(opened.text() + " is not in the same store as " + output.text());
            }
            return opened.location();
        }
    }

    /** Returns the default directory for temporary files: the root if it is local, otherwise the JVM's. */
    Path temporaryDirectory() {
        return root().contains("://")
                ? OpenFileSet.temporaryDirectory()
                : Path.of(root()).toAbsolutePath().normalize();
    }
}

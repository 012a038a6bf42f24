package dev.sluice.shell.fileset;

import dev.sluice.bulkload.fileset.SourceException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Arguments that identify an existing set, either as one path or as root, cluster and app like {@code start_bulk_load}. */
final class FileSetArgument {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Parameters(arity = "0..1", paramLabel = "SET", description = OpenFileSet.SET)
    private @Nullable String set;

    @Option(
            names = {"-r", "--root"},
            paramLabel = "<dir|uri>",
            description = "Instead of SET: the root path of start_bulk_load.")
    private @Nullable String root;

    @Option(
            names = {"-c", "--cluster"},
            defaultValue = "onebox",
            paramLabel = "<name>",
            description = "With --root: cluster name in the path (default: ${DEFAULT-VALUE}).")
    private String cluster;

    @Option(
            names = {"-a", "--app"},
            paramLabel = "<app_name>",
            description = "With --root: the app name.")
    private @Nullable String app;

    @Option(names = "--store-args", split = " ", paramLabel = "<args>", description = OpenFileSet.STORE_ARGS)
    private @Nullable List<String> storeArgs;

    /** Opens the store. Throws {@link SourceException} if the location does not exist. */
    OpenFileSet open() throws SourceException {
        List<String> args = storeArgs == null ? List.of() : storeArgs;
        try {
            if (set != null && root == null && app == null) {
                return OpenFileSet.of(set, args);
            }
            if (set == null && root != null && app != null) {
                return OpenFileSet.below(root, cluster, app, args);
            }
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()));
        }
        throw new ParameterException(spec.commandLine(), "expected SET, or --root and --app");
    }
}

package dev.sluice.dist.demo;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.dist.logging.Logging;
import dev.sluice.dist.onebox.OneboxLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code sluice demo}. */
@Command(
        name = "demo",
        description = {
            "Starts a cluster of one meta server and three replica servers, builds a file set from rows, bulk-loads it,"
                    + " reads every row back and compares all replicas.",
            "Exits with 0 only if every row is correct on every replica."
        },
        mixinStandardHelpOptions = true)
public final class DemoCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = "--input",
            paramLabel = "FILE",
            description = "Input file or directory with a header row, in a format that fileset build reads"
                    + " (default: the names of all Unicode characters that this JDK knows).")
    private @Nullable Path input;

    @Option(
            names = "--hash-key",
            defaultValue = "hash_key",
            paramLabel = "COLUMN",
            description = "Hash key column, or several separated by commas (default: ${DEFAULT-VALUE}).")
    private String hashKey;

    @Option(
            names = "--sort-key",
            defaultValue = "sort_key",
            paramLabel = "COLUMN",
            description = "Sort key column; empty for none (default: ${DEFAULT-VALUE}).")
    private String sortKey;

    @Option(
            names = "--value",
            defaultValue = "value",
            paramLabel = "COLUMN",
            description = "Value column; * for the entire record (default: ${DEFAULT-VALUE}).")
    private String value;

    @Option(
            names = "--fields",
            paramLabel = "COLUMNS",
            description =
                    "Store each of these comma-separated columns as a row; * for all but the hash key. Replaces --sort-key and --value.")
    private @Nullable String fields;

    @Option(
            names = "--partitions",
            defaultValue = "8",
            paramLabel = "N",
            description = "Number of partitions of the app (default: ${DEFAULT-VALUE}).")
    private int partitions;

    @Option(names = "--keep", description = "Keep the cluster running until Ctrl-C.")
    private boolean keep;

    @Override
    public Integer call() throws Exception {
        if (partitions < 1 || partitions > 1024) {
            throw new ParameterException(spec.commandLine(), "--partitions " + partitions + ": expected 1 to 1024");
        }
        Path file = input;
        if (file != null && !Files.isReadable(file)) {
            throw new ParameterException(
                    spec.commandLine(), "--input " + file + ": the file does not exist or is not readable");
        }
        Columns columns = columns();
        try (DemoDirectory directory = DemoDirectory.create()) {
            Logging.toFile(directory.path().resolve("demo.log"));
            DemoInput rows = file == null
                    ? DemoInput.unicodeNames(directory.path())
                    : new DemoInput(file, columns, file.toString());
            OneboxLayout layout = OneboxLayout.onFreePorts(directory.path().resolve("onebox"), 1, 3);
            layout.requireUsable();
            return new Demo(spec.commandLine().getOut(), layout, rows, partitions).run(directory, keep) ? 0 : 1;
        }
    }

    private Columns columns() {
        try {
            if (fields != null) {
                if (input == null) {
                    throw new IllegalArgumentException("--fields requires --input");
                }
                boolean hasSortKey = spec.commandLine().getParseResult().hasMatchedOption("--sort-key");
                return new Columns(hashKey, hasSortKey ? sortKey : "", value, "").withFields(fields);
            }
            Columns columns = new Columns(hashKey, sortKey, value, "");
            return columns.equals(new Columns("hash_key", "sort_key", "value", "")) ? Columns.DEFAULTS : columns;
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()));
        }
    }
}

package dev.sluice.shell.fileset;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.bulkload.input.InputSamples;
import dev.sluice.bulkload.input.column.ColumnName;
import dev.sluice.bulkload.input.column.InputSample;
import dev.sluice.common.text.ControlCharacters;
import dev.sluice.common.text.Launcher;
import dev.sluice.common.text.Secrets;
import dev.sluice.common.view.TextTable;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** The preview of a command that has not chosen its key or its values: the columns, the first records, and a complete command. */
record ColumnPreview(ParseResult given, InputSample sample) {
    /** Wider tables have a line for each column, instead of one for each record. */
    private static final int COLUMNS_ACROSS_MAX = 8;

    private static final int RECORDS_ACROSS = 3;

    /** Empty if the options and the default names select the key and the values. */
    static Optional<ColumnPreview> find(CommandSpec command, RowSource rows) {
        ParseResult given = command.commandLine().getParseResult();
        if (hasAny(given, "--hash-key", "--key") && hasAny(given, "--value", "--fields")) {
            return Optional.empty();
        }
        try {
            return InputSamples.of(rows)
                    .map(sample -> new ColumnPreview(given, sample))
                    .filter(ColumnPreview::isNeeded);
        } catch (IOException e) {
            LoggerFactory.getLogger(ColumnPreview.class).debug("reading the rows reports this, if it affects them", e);
            return Optional.empty();
        }
    }

    private static boolean hasAny(ParseResult given, String... options) {
        return Stream.of(options).anyMatch(given::hasMatchedOption);
    }

    /** A misspelled key remains an error. */
    private boolean isNeeded() {
        String key = given.matchedOptionValue("--hash-key", "");
        return (lacksKey() || lacksValues() || !sample.recordsPath().isEmpty())
                && (key.isEmpty()
                        || hasColumn(key)
                        || Columns.split(key).stream().allMatch(this::hasColumn));
    }

    private boolean lacksKey() {
        return !hasAny(given, "--hash-key", "--key") && !hasColumn(Columns.DEFAULTS.hashKey());
    }

    private boolean lacksValues() {
        return !hasAny(given, "--value", "--fields") && (lacksKey() || !hasColumn(Columns.DEFAULTS.value()));
    }

    private boolean hasColumn(String name) {
        return sample.columns().stream().anyMatch(column -> ColumnName.isSimilar(column, name));
    }

    void print(PrintWriter out) {
        out.println(table());
        out.println(BuildPreview.NOTE);
        List<String> added = new ArrayList<>();
        if (!sample.recordsPath().isEmpty()) {
            added.add(option("--records", sample.recordsPath()));
        }
        if (lacksKey()) {
            Optional<String> key = guessKey();
            if (key.isEmpty()) {
                out.println("Every column is nested: name a field in one as the key, such as --hash-key COLUMN.FIELD.");
                out.flush();
                return;
            }
            out.println(
                    distinctValues(key.get()) == sample.records().size()
                            ? "The key below is a guess: check that it identifies a record."
                            : "No column identifies these records: add columns to the key below, as in --hash-key a,b.");
            // Even after an equals sign, a name such as -a is taken for an option.
            added.add(
                    key.get().startsWith("-")
                            ? option("--key", "{" + key.get() + "}")
                            : option("--hash-key", key.get()));
            addUnlessGiven(added, "--duplicates", "refuse");
        }
        if (lacksValues()) {
            added.add(
                    option(sample.columns().size() == 1 || hasAny(given, "--sort-key") ? "--value" : "--fields", "*"));
        }
        if (!hasAny(given, "--ttl", "--ttl-seconds", "--expire-at") && hasColumn(Columns.DEFAULTS.ttlSeconds())) {
            out.println("The column ttl makes its records expire: add --ttl='' if it is data.");
        }
        addUnlessGiven(added, "--app", appName());
        boolean loads = given.commandSpec().name().equals("load");
        if (!loads) {
            addUnlessGiven(added, "--root", "sets");
            addUnlessGiven(added, "--partitions", "4");
        }
        out.println("This command "
                + (loads ? effectOfLoad() : "builds a file set, and replaces the app's earlier set in that root")
                + ":");
        out.println("  " + Launcher.command((loads ? "load " : "fileset build ") + arguments(added)));
        out.flush();
    }

    private TextTable table() {
        List<String> names = sample.columns();
        if (names.size() <= COLUMNS_ACROSS_MAX) {
            TextTable table = TextTable.columns(
                    "first records",
                    names.stream().map(ControlCharacters::escape).toArray(String[]::new));
            sample.records()
                    .forEach(record -> table.add(
                            names.stream().map(name -> cell(record, name)).toArray()));
            return table;
        }
        TextTable table = TextTable.columns("columns", "column", "first records");
        names.forEach(name -> table.add(
                name,
                sample.records().stream()
                        .limit(RECORDS_ACROSS)
                        .map(record -> cell(record, name))
                        .collect(Collectors.joining(", "))));
        return table;
    }

    private static String cell(Map<String, byte[]> record, String name) {
        byte[] value = record.get(name);
        return value == null ? "null" : BuildPreview.cell(value);
    }

    /** Among the columns with the most distinct values, the first that is named like a key. */
    private Optional<String> guessKey() {
        return sample.columns().stream()
                .filter(name -> !name.isEmpty() && !sample.nested().contains(name))
                .max(Comparator.comparingLong(this::distinctValues)
                        .thenComparing(name -> ColumnName.isSimilar(name, "id"))
                        .thenComparing(name -> name.matches("(?i:(.*[ _-])?(id|uuid|key))|.*[a-z](Id|ID)")));
    }

    private long distinctValues(String name) {
        return sample.records().stream()
                .map(record -> ByteBuffer.wrap(record.getOrDefault(name, new byte[0])))
                .filter(ByteBuffer::hasRemaining)
                .distinct()
                .count();
    }

    private String appName() {
        String input = given.matchedPositional(0).originalStringValues().get(0);
        String name = input.replaceAll("(?s)/+$|.*/(?=[^/])|\\.[^/]*$", "").replaceAll("\\W+", "_");
        return name.matches("[a-zA-Z0-9]\\w{0,63}") ? name : "my_table";
    }

    private String effectOfLoad() {
        return switch (given.matchedOptionValue("--mode", "").toLowerCase(Locale.ROOT)) {
            case "replace" -> "replaces all rows of the app";
            case "behind" -> "adds the rows that the app lacks";
            default -> "creates the app, or replaces the rows with the same keys if the app exists";
        };
    }

    /** The user's arguments, with the added ones in the place of {@code --preview}. */
    private String arguments(List<String> added) {
        CommandSpec command = given.commandSpec();
        return command.root().commandLine().getParseResult().expandedArgs().stream()
                .skip(Stream.iterate(command.parent(), Objects::nonNull, CommandSpec::parent)
                        .count())
                .map(word -> word.matches("--preview(=.*)?")
                        ? String.join(" ", added)
                        : Launcher.quote(Secrets.redact(word)))
                .collect(Collectors.joining(" "));
    }

    private void addUnlessGiven(List<String> added, String name, String value) {
        if (!hasAny(given, name)) {
            added.add(option(name, value));
        }
    }

    /** As a word of its own, a value could be taken for an option or an argument file. */
    private static String option(String name, String value) {
        return name + (value.startsWith("-") || value.startsWith("@") ? "=" : " ") + Launcher.quote(value);
    }
}

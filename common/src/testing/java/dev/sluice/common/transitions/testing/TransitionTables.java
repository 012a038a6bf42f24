package dev.sluice.common.transitions.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Every event in every state of a state machine, as a file that tests compare and reviewers read. {@code
 * -Dsluice.transitions.update=true} rewrites the files.
 */
public final class TransitionTables {
    private static final Pattern NEXT = Pattern.compile("(?:-> )?([A-Z]\\w+).*");

    private TransitionTables() {}

    /** Appends one transition. */
    public static void row(StringBuilder table, String state, String event, String outcome) {
        table.append(String.format(Locale.ROOT, "%-24s | %-31s | %s", state, event, outcome))
                .append('\n');
    }

    /** The table in the file, which is first replaced by the actual one if an update was requested. */
    public static String expected(Path file, CharSequence actual) throws IOException {
        if (Boolean.getBoolean("sluice.transitions.update")) {
            Files.writeString(file, actual);
        }
        return Files.readString(file);
    }

    /** Summarizes a table as the {@code from to events} lines of a package-info, one for each pair of states. */
    public static String abbreviate(Path file) throws IOException {
        Map<String, Set<String>> events = new LinkedHashMap<>();
        for (String row : Files.readAllLines(file)) {
            String[] cells = row.split("\\|", 3);
            String from = firstWord(cells[0]);
            Matcher next = NEXT.matcher(cells[2].strip());
            if (next.matches() && !next.group(1).equals(from)) {
                events.computeIfAbsent(
                                String.format(Locale.ROOT, "%-11s %-11s", from, next.group(1)),
                                key -> new LinkedHashSet<>())
                        .add(firstWord(cells[1]));
            }
        }
        return events.entrySet().stream()
                .map(pair -> " * " + pair.getKey() + " " + String.join(", ", pair.getValue()))
                .collect(Collectors.joining("\n"));
    }

    private static String firstWord(String text) {
        return text.strip().split("[ ,]", 2)[0];
    }
}

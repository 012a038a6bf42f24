package dev.sluice.bulkload.build;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.Internal;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A hash key of literal text and columns in braces, such as <code>{id}:profile</code>. A doubled brace is literal. */
@Internal
public final class KeyTemplate implements Serializable {
    private static final long serialVersionUID = 1;
    private static final Pattern TOKEN = Pattern.compile("\\{\\{|}}|\\{([^{}]+)}|[^{}]+");

    private final String[] columns;
    /** The text before each column, and after the last. */
    private final byte[][] literals;

    private KeyTemplate(List<String> columns, List<byte[]> literals) {
        this.columns = columns.toArray(new String[0]);
        this.literals = literals.toArray(new byte[0][]);
    }

    /** Throws {@link IllegalArgumentException} for an invalid template. */
    public static KeyTemplate parse(String text) {
        List<String> columns = new ArrayList<>();
        List<byte[]> literals = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        Matcher token = TOKEN.matcher(text);
        for (int at = 0; at < text.length(); at = token.end()) {
            if (!token.region(at, text.length()).lookingAt()) {
                throw invalid(text, "the brace at character " + (at + 1) + " encloses no column");
            }
            if (token.group(1) == null) {
                literal.append(token.group().replace("{{", "{").replace("}}", "}"));
            } else {
                columns.add(token.group(1));
                literals.add(literal.toString().getBytes(UTF_8));
                literal.setLength(0);
            }
        }
        if (columns.isEmpty()) {
            throw invalid(text, "names no column, so all records would have the same key");
        }
        literals.add(literal.toString().getBytes(UTF_8));
        return new KeyTemplate(columns, literals);
    }

    /** The template that joins the columns with colons. Empty if a name has a brace, which a template cannot express. */
    static Optional<String> joining(List<String> columns) {
        return columns.stream().anyMatch(name -> name.contains("{") || name.contains("}"))
                ? Optional.empty()
                : Optional.of("{" + String.join("}:{", columns) + "}");
    }

    private static IllegalArgumentException invalid(String text, String problem) {
        return new IllegalArgumentException("key template '" + text + "': " + problem
                + "; write {id}:x for the key 42:x, or {{{id}}}:x for {42}:x");
    }

    public List<String> columns() {
        return List.of(columns);
    }

    /** Appends the value of a column verbatim, with the literal text around it. Call it for each column in order. */
    public void addPart(RecordEncoder key, int index, byte[] value, int from, int count) {
        if (index == 0) {
            key.addVerbatim(literals[0], 0, literals[0].length);
        }
        key.addVerbatim(value, from, count);
        key.addVerbatim(literals[index + 1], 0, literals[index + 1].length);
    }
}

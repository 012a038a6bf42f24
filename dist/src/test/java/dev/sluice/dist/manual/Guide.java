package dev.sluice.dist.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A hand-written page of the manual, and the examples in it. */
record Guide(String name, String text) {
    private static final Path PROJECT = Path.of("..");
    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\\n(.*?)^ *```$");
    private static final Pattern SPAN = Pattern.compile("`([^`\\n]+)`");
    private static final Pattern COMMAND = Pattern.compile("(\\$ |[A-Z_]+=\\S+ )?(bin/sluice|sluice|curl|sudo|mvn) .*");
    private static final Pattern WORD = Pattern.compile("(?:\"[^\"]*\"|'[^']*'|[^\\s\"'])+");

    /** A command line, and the output that the guide shows below it in lines that begin with {@code #}. */
    record Example(String line, List<String> output) {}

    /** Returns the README, followed by the other pages in name order. */
    static List<Guide> all() throws IOException {
        List<Path> files = new ArrayList<>(List.of(PROJECT.resolve("README.md")));
        try (Stream<Path> manual = Files.walk(PROJECT.resolve("docs"))) {
            manual.filter(file -> file.toString().endsWith(".md")).sorted().forEach(files::add);
        }
        List<Guide> guides = new ArrayList<>();
        for (Path file : files) {
            String text = Files.readString(file);
            if (!text.startsWith("<!-- Generated")) {
                guides.add(new Guide(file.getFileName().toString(), text));
            }
        }
        return guides;
    }

    /** Returns the code blocks that are marked with one of the languages. */
    List<String> blocks(String... languages) {
        return BLOCK.matcher(text)
                .results()
                .filter(block -> List.of(languages).contains(block.group(1)))
                .map(block -> block.group(2))
                .toList();
    }

    /** Returns the code spans outside of blocks. */
    List<String> spans() {
        return SPAN.matcher(BLOCK.matcher(text).replaceAll(""))
                .results()
                .map(span -> span.group(1))
                .toList();
    }

    /** Returns every command of the blocks that hold commands. In a transcript, only lines with the prompt {@code $} are commands. */
    List<Example> examples() {
        List<Example> examples = new ArrayList<>();
        for (String block : blocks("bash")) {
            List<String> lines = block.replaceAll("\\\\\n", " ")
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .toList();
            if (lines.stream().noneMatch(COMMAND.asMatchPredicate())) {
                continue;
            }
            boolean isTranscript = lines.get(0).startsWith("$ ");
            for (String line : lines) {
                if (line.startsWith("# ") && !examples.isEmpty()) {
                    examples.get(examples.size() - 1).output().add(line.substring(2));
                } else if (!isTranscript || line.startsWith("$ ")) {
                    examples.add(new Example(
                            line.replaceFirst("^\\$ ", "").replaceFirst("\\s+# .*", ""), new ArrayList<>()));
                }
            }
        }
        return examples;
    }

    /** Splits a command line into its arguments, and removes their quotes. */
    static List<String> words(String line) {
        return WORD.matcher(line)
                .results()
                .map(word -> word.group().replaceAll("\"([^\"]*)\"|'([^']*)'", "$1$2"))
                .toList();
    }

    @Override
    public String toString() {
        return name;
    }
}

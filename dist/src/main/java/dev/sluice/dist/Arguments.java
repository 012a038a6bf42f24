package dev.sluice.dist;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.StreamTokenizer;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/**
 * Checks the arguments of the process, and expands argument files. {@code @name} stands for the words in the file {@code name}, unless
 * it is itself the name of a file.
 */
final class Arguments {
    private static final int FILE_BYTES_MAX = 64 << 20;

    /** What the JVM substitutes for bytes that are invalid in the locale's encoding. */
    private static final char UNDECODABLE = 0xFFFD;

    private final List<String> expanded = new ArrayList<>();
    private final Set<Path> openFiles = new HashSet<>();
    private final Path directory;
    private CommandLine command;

    private Arguments(CommandLine command, Path directory) {
        this.directory = directory;
        this.command = command;
    }

    /** Throws {@link ParameterException} for an argument that cannot be passed on exactly. */
    static String[] expand(CommandLine root, Path workingDirectory, String... given) {
        Arguments arguments = new Arguments(root, workingDirectory);
        for (String word : given) {
            arguments.requireExact(word);
            arguments.add(word);
        }
        return arguments.expanded.toArray(String[]::new);
    }

    /** Checks arguments that are not expanded. */
    static void requireExact(CommandLine command, String... given) {
        Arguments arguments = new Arguments(command, Path.of(""));
        for (String word : given) {
            arguments.requireExact(word);
            arguments.expanded.add(word);
        }
    }

    private void requireExact(String word) {
        if (word.indexOf(UNDECODABLE) >= 0 && !wasGivenInUtf8(word)) {
            throw new ParameterException(
                    command,
                    "argument " + (expanded.size() + 1) + " has bytes that are not valid "
                            + System.getProperty("sun.jnu.encoding")
                            + ": rename the file, or write the bytes of a key or value as \\xNN");
        }
    }

    /** Tells a real U+FFFD from a substituted one. Only Linux shows the original bytes. */
    private static boolean wasGivenInUtf8(String word) {
        try {
            String original = Files.readString(Path.of("/proc/self/cmdline"), ISO_8859_1);
            return original.contains("\0" + new String(word.getBytes(UTF_8), ISO_8859_1) + "\0");
        } catch (IOException e) {
            return false;
        }
    }

    private void add(String word) {
        if (word.startsWith("@") && !exists(word)) {
            addFile(word);
        } else {
            expanded.add(word);

            command = command.getSubcommands().getOrDefault(word, command);
        }
    }

    private void addFile(String word) {
        String name = word.substring(1);
        if (name.startsWith("@")) {
            expanded.add(name);
        } else if (name.isEmpty() || !exists(name) || Files.isDirectory(directory.resolve(name))) {
            expanded.add(word);
        } else {
            Path file = directory.resolve(name).toAbsolutePath().normalize();
            // As in picocli, a file that includes itself is read once.
            if (openFiles.add(file)) {
                read(directory.resolve(name)).forEach(this::add);
                openFiles.remove(file);
            }
        }
    }

    private boolean exists(String name) {
        try {
            return Files.exists(directory.resolve(name), NOFOLLOW_LINKS);
        } catch (InvalidPathException e) {
            return false;
        }
    }

    /** The syntax is picocli's, except that {@code #} starts a comment only at the beginning of a word. */
    private List<String> read(Path file) {
        try (var in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(FILE_BYTES_MAX + 1);
            if (bytes.length > FILE_BYTES_MAX) {
                throw new IOException("it is larger than " + (FILE_BYTES_MAX >> 20) + " MiB");
            }
            String text = new String(bytes, UTF_8);
            boolean isValid = Arrays.equals(bytes, text.getBytes(UTF_8));
            StreamTokenizer tokens = new StreamTokenizer(new StringReader(text));
            tokens.resetSyntax();
            tokens.wordChars(' ', 255);
            tokens.whitespaceChars(0, ' ');
            tokens.quoteChar('"');
            tokens.quoteChar('\'');
            tokens.eolIsSignificant(true);
            List<String> words = new ArrayList<>();
            boolean isInComment = false;
            while (tokens.nextToken() != StreamTokenizer.TT_EOF) {
                if (tokens.ttype == StreamTokenizer.TT_EOL) {
                    isInComment = false;
                } else if (tokens.ttype == StreamTokenizer.TT_WORD && tokens.sval.startsWith("#")) {
                    isInComment = true;
                } else if (!isInComment) {
                    if (!isValid && tokens.sval.indexOf(UNDECODABLE) >= 0) {
                        throw new IOException("it is not valid UTF-8");
                    }
                    words.add(tokens.sval);
                }
            }
            return words;
        } catch (IOException e) {
            throw new ParameterException(command, "cannot read the argument file " + file + ": " + e, e);
        }
    }
}

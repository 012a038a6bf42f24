package dev.sluice.integration.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.Pattern;

/** The code blocks of the manual that are marked as {@code shell}. */
public final class Scripts {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```shell\\n(.*?)^```$");

    private Scripts() {}

    public static List<String> of(String page) throws IOException {
        return in(Files.readString(Path.of("../docs", page)));
    }

    static List<String> in(String text) {
        return BLOCK.matcher(text).results().map(block -> block.group(1)).toList();
    }

    public static String containing(String pageText, String text) {
        return in(pageText).stream()
                .filter(script -> script.contains(text))
                .findFirst()
                .orElseThrow();
    }

    static Path writeExecutable(Path file, String script) throws IOException {
        return Files.setPosixFilePermissions(
                Files.writeString(file, script), PosixFilePermissions.fromString("rwx------"));
    }
}

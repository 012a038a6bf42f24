package dev.sluice.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The file NOTICE, which states the license of each bundled library. Many jars do not, and none does for its native code. */
record Notice(List<Library> libraries) {
    private static final Pattern HEADING = Pattern.compile("(.+) \\(([^()]+)\\), (https://\\S+)");
    private static final String JARS = "  jars: ";
    private static final String INSIDE = "  inside: ";

    /** The texts of these licenses need no copyright notice to be complete. */
    private static final Set<String> SELF_CONTAINED = Set.of("0BSD", "Apache-2.0", "MIT-0", "MPL-2.0");

    static Notice read(Path file) throws IOException {
        List<Library> libraries = new ArrayList<>();
        for (String paragraph : Files.readString(file).split("\n\n+", -1)) {
            List<String> lines = paragraph.lines().toList();
            if (lines.stream().anyMatch(Notice::listsArtifacts)) {
                libraries.add(parse(lines));
            }
        }
        return new Notice(libraries);
    }

    private static Library parse(List<String> lines) throws IOException {
        Matcher heading = HEADING.matcher(lines.get(0));
        List<String> jars = words(lines, JARS);
        if (!heading.matches() || !jars.stream().allMatch(jar -> jar.contains(":"))) {
            throw new IOException(
                    "NOTICE, entry '" + lines.get(0) + "': expected 'NAME (LICENSE), URL', and jars as GROUP:ARTIFACT");
        }
        String attribution =
                lines.stream().filter(line -> !listsArtifacts(line)).collect(Collectors.joining("\n"));
        Library library = new Library(
                heading.group(1), heading.group(2), heading.group(3), attribution, jars, words(lines, INSIDE));
        if (!SELF_CONTAINED.containsAll(library.licenseIds()) && !attribution.contains("\n  Copyright ")) {
            throw new IOException("NOTICE: " + library.name() + " needs a 'Copyright' line, because its license is "
                    + library.license());
        }
        return library;
    }

    private static boolean listsArtifacts(String line) {
        return line.startsWith(JARS) || line.startsWith(INSIDE);
    }

    private static List<String> words(List<String> lines, String label) {
        return lines.stream()
                .filter(line -> line.startsWith(label))
                .flatMap(line -> Stream.of(line.substring(label.length()).split(" ", -1)))
                .toList();
    }

    Library libraryOf(Artifact artifact) throws IOException {
        return libraries.stream()
                .filter(library -> library.groupsOf(artifact.name()).anyMatch(artifact.group()::equals))
                .findFirst()
                .orElseThrow(() -> unlisted(artifact.group() + ":" + artifact.name()));
    }

    /** Returns the group of a jar that has no Maven metadata. */
    String groupOf(String artifactName) throws IOException {
        List<String> groups = libraries.stream()
                .flatMap(library -> library.groupsOf(artifactName))
                .distinct()
                .toList();
        if (groups.isEmpty()) {
            throw unlisted(artifactName);
        }
        if (groups.size() > 1) {
            throw new IOException(
                    "NOTICE lists " + artifactName + " in the groups " + groups + ": narrow its patterns");
        }
        return groups.get(0);
    }

    private static IOException unlisted(String artifact) {
        return new IOException("no license is known for " + artifact + ": add it to a 'jars:' line in NOTICE");
    }
}

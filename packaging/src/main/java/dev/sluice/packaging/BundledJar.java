package dev.sluice.packaging;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A jar of a package, with the libraries in it.
 *
 * @param shaded the other artifacts whose Maven metadata the jar has
 * @param embedded the libraries that only NOTICE knows to be in the jar, such as native code
 */
record BundledJar(
        Path file,
        Artifact artifact,
        Library library,
        Map<Artifact, Library> shaded,
        List<Library> embedded,
        Map<String, String> legalFiles) {
    static final String SLUICE_GROUP = "dev.sluice";
    static final Library SLUICE = new Library("Sluice", "Apache-2.0", "", "", List.of(), List.of());

    private static final Pattern FILE_NAME = Pattern.compile("(.+?)-(\\d.*)\\.jar");

    /** Fails unless NOTICE accounts for the jar, and for all foreign code that can be detected in it. */
    static BundledJar identify(Path file, Notice notice) throws IOException {
        JarContents contents = JarContents.read(file);
        Artifact artifact = artifactOf(file.getFileName().toString(), contents, notice);
        if (contents.isOfSluice()) {
            return new BundledJar(file, artifact, SLUICE, Map.of(), List.of(), Map.of());
        }
        Library library = notice.libraryOf(artifact);
        Map<Artifact, Library> shaded = new LinkedHashMap<>();
        for (Artifact other : contents.artifacts()) {
            if (!other.group().equals(artifact.group()) || !other.name().equals(artifact.name())) {
                shaded.put(other, notice.libraryOf(other));
            }
        }
        List<Library> inside = notice.libraries().stream()
                .filter(other ->
                        other.isInside(artifact) || shaded.keySet().stream().anyMatch(other::isInside))
                .toList();
        Optional<String> unexplained =
                contents.nativeLibrary().or(() -> shaded.isEmpty() ? contents.shadedClass() : Optional.empty());
        if (inside.isEmpty() && unexplained.isPresent()) {
            throw new IOException("no license is known for " + unexplained.get() + ": in NOTICE, add 'inside: "
                    + artifact.name() + "' to each library in it");
        }
        List<Library> embedded = inside.stream()
                .filter(other -> !other.equals(library) && !shaded.containsValue(other))
                .toList();
        return new BundledJar(file, artifact, library, shaded, embedded, contents.legalFiles());
    }

    private static Artifact artifactOf(String fileName, JarContents contents, Notice notice) throws IOException {
        for (Artifact own : contents.artifacts()) {
            Matcher name = Pattern.compile(
                            Pattern.quote(own.name() + "-" + own.version()) + "(?:-|(?=\\.jar))(.*)\\.jar")
                    .matcher(fileName);
            if (name.matches()) {
                return new Artifact(own.group(), own.name(), own.version(), name.group(1));
            }
        }
        Matcher name = FILE_NAME.matcher(fileName);
        if (!name.matches()) {
            throw new IOException("expected the name ARTIFACT-VERSION.jar");
        }
        return new Artifact(
                contents.isOfSluice() ? SLUICE_GROUP : notice.groupOf(name.group(1)), name.group(1), name.group(2), "");
    }

    Stream<Library> thirdPartyLibraries() {
        return Stream.of(List.of(library), shaded.values(), embedded)
                .flatMap(each -> each.stream())
                .filter(each -> !each.equals(SLUICE))
                .distinct();
    }
}

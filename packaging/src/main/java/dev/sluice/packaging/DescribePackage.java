package dev.sluice.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Writes the license texts and the bill of materials of a package. The script {@code packaging/describe} documents the arguments. */
public final class DescribePackage {
    private DescribePackage() {}

    public static void main(String[] arguments) {
        try {
            run(arguments);
        } catch (IOException e) {
            System.err.println(
                    "sluice: cannot describe the package: " + (e.getClass() == IOException.class ? e.getMessage() : e));
            System.exit(1);
        }
    }

    static void run(String... arguments) throws IOException {
        boolean isShaded = arguments.length == 6;
        if (!isShaded && arguments.length != 4) {
            throw new IOException("expected the arguments NOTICE NAME VERSION DIRECTORY [SHADED_JAR LIBRARIES]");
        }
        Notice notice = Notice.read(Path.of(arguments[0]));
        Artifact product = new Artifact(BundledJar.SLUICE_GROUP, arguments[1], arguments[2], "");
        Path directory = Path.of(arguments[3]);
        List<BundledJar> jars = identify(
                isShaded
                        ? ShadedOrigins.of(Path.of(arguments[4]), jarsBelow(Path.of(arguments[5])))
                        : jarsBelow(directory),
                notice);
        Files.writeString(directory.resolve("THIRD-PARTY-LICENSES"), LicenseTexts.render(product, jars));
        Files.writeString(directory.resolve("bom.cdx.json"), BillOfMaterials.render(product, jars, isShaded));
    }

    /** Reports the problems of all jars together. A jar that two plugins have counts once. */
    private static List<BundledJar> identify(List<Path> files, Notice notice) throws IOException {
        Map<Artifact, BundledJar> jars = new LinkedHashMap<>();
        List<String> problems = new ArrayList<>();
        for (Path file : files) {
            try {
                BundledJar jar = BundledJar.identify(file, notice);
                jars.putIfAbsent(jar.artifact(), jar);
            } catch (IOException e) {
                problems.add(file.getFileName() + ": " + e.getMessage());
            }
        }
        if (!problems.isEmpty()) {
            throw new IOException(String.join("\n", problems));
        }
        return List.copyOf(jars.values());
    }

    private static List<Path> jarsBelow(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(".jar"))
                    .sorted()
                    .toList();
        }
    }
}

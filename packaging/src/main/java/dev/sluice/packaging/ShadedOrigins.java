package dev.sluice.packaging;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Finds the libraries that a published jar has shaded. The jar itself is the evidence, so the result cannot differ from the build. */
final class ShadedOrigins {
    private static final String CLASS_PREFIX = "dev/sluice/shaded/";
    private static final String NATIVE_PREFIX = "dev_sluice_shaded_";

    private record Original(String path, Path jar) {}

    private ShadedOrigins() {}

    /** Returns the candidates from which the jar has a class or a native library. */
    static List<Path> of(Path shadedJar, List<Path> candidates) throws IOException {
        Map<String, List<Original>> byFileName = new HashMap<>();
        for (Path jar : candidates) {
            for (String path : JarContents.read(jar).paths()) {
                byFileName
                        .computeIfAbsent(fileName(path), name -> new ArrayList<>())
                        .add(new Original(path, jar));
            }
        }
        Set<Path> origins = new TreeSet<>();
        for (String path : JarContents.read(shadedJar).paths()) {
            String suffix = path.replace(CLASS_PREFIX, "").replace(NATIVE_PREFIX, "");
            if (!suffix.startsWith("dev/sluice/")
                    && (suffix.endsWith(".class") || suffix.startsWith("META-INF/native/"))) {
                // A longer path belongs to another library's shaded copy.
                origins.add(byFileName.getOrDefault(fileName(suffix), List.of()).stream()
                        .filter(original -> original.path().endsWith(suffix))
                        .min(Comparator.comparingInt(original -> original.path().length()))
                        .orElseThrow(() -> new IOException(shadedJar + ": no license is known for " + path
                                + ", because no library of the main package has it"))
                        .jar());
            }
        }
        return List.copyOf(origins);
    }

    private static String fileName(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }
}

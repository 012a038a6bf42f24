package dev.sluice.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * What a jar reveals about its origin.
 *
 * @param artifacts the artifacts whose Maven metadata it has: usually its own, and those that it has shaded
 * @param legalFiles the texts of its license and notice files, by path
 */
record JarContents(List<String> paths, List<Artifact> artifacts, Map<String, String> legalFiles) {
    private static final Pattern METADATA = Pattern.compile("META-INF/maven/.*/pom\\.properties");
    private static final Pattern LEGAL = Pattern.compile("(?i)licen[cs]e|notice|copying|copyright");
    private static final Pattern NATIVE = Pattern.compile("\\.(so(\\.\\d+)*|dll|dylib|jnilib|exe)$");
    private static final Pattern SHADED = Pattern.compile("(^|/)(shaded?|relocated|repackaged|thirdparty)/.*\\.class$");

    static JarContents read(Path file) throws IOException {
        List<String> paths = new ArrayList<>();
        List<Artifact> artifacts = new ArrayList<>();
        Map<String, String> legalFiles = new TreeMap<>();
        try (ZipFile jar = new ZipFile(file.toFile())) {
            for (ZipEntry entry :
                    jar.stream().filter(each -> !each.isDirectory()).toList()) {
                String path = entry.getName();
                paths.add(path);
                if (METADATA.matcher(path).matches()) {
                    Properties pom = new Properties();
                    pom.load(jar.getInputStream(entry));
                    artifacts.add(new Artifact(
                            pom.getProperty("groupId", ""),
                            pom.getProperty("artifactId", ""),
                            pom.getProperty("version", ""),
                            ""));
                } else if (!path.endsWith(".class") && LEGAL.matcher(path).find()) {
                    legalFiles.put(path, new String(jar.getInputStream(entry).readAllBytes(), UTF_8));
                }
            }
        }
        return new JarContents(paths, artifacts, legalFiles);
    }

    boolean isOfSluice() {
        return paths.stream().anyMatch(path -> path.startsWith("dev/sluice/"));
    }

    Optional<String> nativeLibrary() {
        return paths.stream().filter(NATIVE.asPredicate()).findFirst();
    }

    Optional<String> shadedClass() {
        return paths.stream().filter(SHADED.asPredicate()).findFirst();
    }
}

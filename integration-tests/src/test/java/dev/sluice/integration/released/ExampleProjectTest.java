package dev.sluice.integration.released;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.ClientOptions;
import dev.sluice.client.SluiceClient;
import dev.sluice.dist.onebox.Onebox;
import dev.sluice.dist.onebox.OneboxLayout;
import dev.sluice.dist.onebox.Readiness;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles and runs the project in {@code client/example} with only its one dependency: the packaged client jar and the libraries that its
 * published POM lists.
 */
@Timeout(180)
@Tag("long")
final class ExampleProjectTest {
    private static final Path PROJECT = Path.of("..");
    /** Matches Netty as a whole, because its modules depend on each other. */
    private static final Pattern LIBRARY =
            Pattern.compile("<artifactId>(netty|[a-z0-9-]+)[^<]*</artifactId><version>@");

    @TempDir
    private Path directory;

    @Test
    void theExampleRunsWithTheClientAlone() throws Exception {
        List<Path> classPath = new ArrayList<>(List.of(packedClient()));
        classPath.addAll(libraries());
        Path classes = Files.createDirectories(directory.resolve("classes"));
        int compiled = ToolProvider.getSystemJavaCompiler()
                .run(
                        null,
                        null,
                        null,
                        "-proc:none",
                        "-d",
                        classes.toString(),
                        "-cp",
                        joined(classPath),
                        PROJECT.resolve("client/example/src/main/java/example/Cities.java")
                                .toString());
        assertThat(compiled).isZero();
        classPath.add(classes);

        OneboxLayout layout = OneboxLayout.onFreePorts(directory.resolve("cluster"), 1, 3);
        try (Onebox onebox = Onebox.start(layout);
                SluiceClient client = SluiceClient.connect(layout.metaServers(), ClientOptions.DEFAULTS)) {
            Readiness.await(client, 3, 60_000);
            Path output = directory.resolve("output");
            Process example = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            joined(classPath),
                            "example.Cities",
                            layout.metaServers().get(0).toString())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertThat(example.waitFor(90, TimeUnit.SECONDS)).isTrue();
            } finally {
                example.destroyForcibly();
            }
            assertThat(output).content().contains("ada lives in London");
            assertThat(example.exitValue()).isZero();
        }
    }

    @Test
    void theClientBringsNoClassesOfServers() throws IOException {
        try (JarFile client = new JarFile(packedClient().toFile())) {
            List<String> packages = client.stream()
                    .map(entry -> entry.getName())
                    .filter(name -> name.endsWith(".class"))
                    .map(name -> name.substring(0, name.lastIndexOf('/')).replace('/', '.'))
                    .distinct()
                    .toList();
            assertThat(packages)
                    .contains("dev.sluice.client", "dev.sluice.shaded.thrift")
                    .allMatch(name -> name.startsWith("dev.sluice."))
                    .doesNotContain("dev.sluice.common.http", "dev.sluice.common.command", "dev.sluice.common.metrics");
        }
    }

    @Test
    void noShippedJarContainsATestDouble() throws IOException {
        List<Path> jars = new ArrayList<>();
        for (String directory : List.of("dist/target/lib", "bulkload/core/target", "client/target")) {
            try (Stream<Path> files = Files.list(PROJECT.resolve(directory))) {
                files.filter(file -> file.toString().matches(".*(/lib/|/sluice-)[^/]*\\.jar"))
                        .forEach(jars::add);
            }
        }
        assertThat(jars).anyMatch(jar -> jar.getFileName().toString().startsWith("replica-server-"));
        for (Path path : jars) {
            try (JarFile jar = new JarFile(path.toFile())) {
                assertThat(jar.stream().map(entry -> entry.getName()))
                        .as("%s", path)
                        .noneMatch(name -> name.startsWith("dev/sluice/") && name.contains("/testing/"));
            }
        }
    }

    private static Path packedClient() throws IOException {
        try (Stream<Path> files = Files.exists(PROJECT.resolve("client/target"))
                ? Files.list(PROJECT.resolve("client/target"))
                : Stream.empty()) {
            return files.filter(file -> file.getFileName().toString().startsWith("sluice-client-"))
                    .findFirst()
                    .orElseThrow(() -> new IOException("the client is not packed: mvn -pl client -am package"));
        }
    }

    /** Returns the jars on this test's class path that the POM lists. */
    private static List<Path> libraries() throws IOException {
        List<String> names = LIBRARY.matcher(Files.readString(PROJECT.resolve("dist/src/maven/sluice-client.pom")))
                .results()
                .map(found -> found.group(1) + "-")
                .toList();
        List<Path> libraries = Releases.classPath().stream()
                .filter(path -> names.stream()
                        .anyMatch(name -> path.getFileName().toString().startsWith(name)))
                .toList();
        assertThat(libraries).hasSizeGreaterThan(names.size());
        return libraries;
    }

    private static String joined(List<Path> paths) {
        return paths.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }
}

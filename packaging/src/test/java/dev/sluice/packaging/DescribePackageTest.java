package dev.sluice.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.cyclonedx.Version;
import org.cyclonedx.model.Component;
import org.cyclonedx.model.Hash;
import org.cyclonedx.parsers.JsonParser;
import org.cyclonedx.util.BomUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Describes packages of made-up jars. CycloneDX's own library validates and reads the bills of materials. */
final class DescribePackageTest {
    private static final String NOTICE = """
            An introduction.

            Outer (Apache-2.0), https://outer.example
              jars: org.outer:outer-*

            Inner (MIT), https://inner.example
              Copyright The Inner Authors
              jars: org.inner:inner

            Codec (Zlib), https://codec.example
              Copyright The Codec Authors
              inside: outer-jni

            Unused (MPL-2.0), https://unused.example
              jars: org.unused:unused
            """;

    @TempDir
    private Path directory;

    @Test
    void describesShadedAndNativeCodeAndNothingThatIsAbsent() throws Exception {
        jar("lib/common-1.0.jar", "dev/sluice/A.class");
        Path outer = jar(
                "lib/outer-jni-2.1-linux.jar",
                "org.outer:outer-jni:2.1",
                "org.inner:inner:3",
                "libcodec.so",
                "META-INF/NOTICE.md");
        jar("lib/outer-plain-1.6.0-1.jar", "licenses/extra.txt");
        jar("plugins/a/outer-plain-1.6.0-1.jar", "licenses/extra.txt");

        describe(NOTICE);

        assertThat(directory.resolve("THIRD-PARTY-LICENSES"))
                .content(UTF_8)
                .contains("Copyright The Inner Authors\n  in outer-jni-2.1-linux.jar", "Copyright The Codec Authors")
                .contains("Apache License", "Permission is hereby granted", "must not be misrepresented")
                .contains("text of META-INF/NOTICE.md", "text of licenses/extra.txt")
                .doesNotContain("Unused", "Mozilla");
        List<Component> components = components();
        assertThat(components)
                .map(Component::getPurl)
                .containsExactly(
                        "pkg:maven/dev.sluice/common@1.0",
                        "pkg:maven/org.outer/outer-jni@2.1?classifier=linux",
                        "pkg:maven/org.outer/outer-plain@1.6.0-1");
        assertThat(components.get(1).getComponents()).map(Component::getName).containsExactly("inner", "Codec");
        assertThat(BomUtils.calculateHashes(outer.toFile(), Version.VERSION_16))
                .map(Hash::getValue)
                .contains(components.get(1).getHashes().get(0).getValue());

        byte[] first = Files.readAllBytes(directory.resolve("bom.cdx.json"));
        describe(NOTICE);
        assertThat(directory.resolve("bom.cdx.json")).hasBinaryContent(first);
    }

    @ParameterizedTest
    @CsvSource({
        "other-1.jar, A.class, other",
        "inner-1.jar, org.namesake:inner:1, org.namesake:inner",
        "outer-all-1.jar, org.other:other:1, org.other:other",
        "outer-all-1.jar, linux/libother.so, linux/libother.so",
        "outer-all-1.jar, org/outer/shaded/A.class, org/outer/shaded/A.class"
    })
    void refusesCodeWithoutALicense(String file, String entry, String culprit) throws IOException {
        jar(file, entry);

        assertThatThrownBy(() -> describe(NOTICE))
                .hasMessageStartingWith(file + ": no license is known for " + culprit + ":");
    }

    @ParameterizedTest
    @CsvSource({
        "(MIT), (BSD), no text is known for the license 'BSD'",
        "(MIT), MIT, expected 'NAME (LICENSE)",
        "Copyright The Inner, The Inner, Inner needs a 'Copyright' line",
        "org.unused:unused, org.unused:*, narrow its patterns"
    })
    void refusesAnIncompleteEntry(String right, String wrong, String message) throws IOException {
        jar("inner-1.jar", "A.class");

        assertThatThrownBy(() -> describe(NOTICE.replace(right, wrong))).hasMessageContaining(message);
    }

    @Test
    void aShadedJarListsTheLibrariesThatItsFilesCameFrom() throws Exception {
        jar("lib/inner-3.jar", "org/inner/A.class");
        jar("lib/another-1.jar", "org/another/shaded/org/inner/A.class");
        jar("lib/outer-jni-2.jar", "META-INF/native/libouter.so");
        String libraries = directory.resolve("lib").toString();
        Path client = jar(
                "client.jar",
                "dev/sluice/B.class",
                "dev/sluice/shaded/inner/A.class",
                "META-INF/native/libdev_sluice_shaded_outer.so");

        describe(NOTICE, client.toString(), libraries);

        assertThat(components()).map(Component::getName).containsExactly("inner", "outer-jni");
        jar("client.jar", "org/other/A.class");
        assertThatThrownBy(() -> describe(NOTICE, client.toString(), libraries))
                .hasMessageContaining("no license is known for org/other/A.class");
    }

    private void describe(String notice, String... shaded) throws IOException {
        Path file = Files.writeString(directory.resolve("NOTICE"), notice);
        DescribePackage.run(
                Stream.concat(Stream.of(file.toString(), "sluice", "1.0", directory.toString()), Stream.of(shaded))
                        .toArray(String[]::new));
    }

    private List<Component> components() throws Exception {
        byte[] bom = Files.readAllBytes(directory.resolve("bom.cdx.json"));
        assertThat(new JsonParser().validate(bom, Version.VERSION_16)).isEmpty();
        return new JsonParser().parse(bom).getComponents();
    }

    /** An entry is a path, or {@code group:artifact:version} for Maven metadata. */
    private Path jar(String name, String... entries) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(file))) {
            for (String entry : entries) {
                String[] parts = entry.split(":", -1);
                if (parts.length == 1) {
                    out.putNextEntry(new ZipEntry(entry));
                    out.write(("text of " + entry).getBytes(UTF_8));
                } else {
                    out.putNextEntry(new ZipEntry("META-INF/maven/" + parts[0] + "/" + parts[1] + "/pom.properties"));
                    out.write(("groupId=" + parts[0] + "\nartifactId=" + parts[1] + "\nversion=" + parts[2])
                            .getBytes(UTF_8));
                }
            }
        }
        return file;
    }
}

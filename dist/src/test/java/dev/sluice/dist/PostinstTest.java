package dev.sluice.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Debian package must find the same data directories and the same Java as the servers. Needs Perl. */
@Tag("long")
final class PostinstTest {
    @TempDir
    private Path directory;

    @Test
    void findsTheDirectoriesOfAReplicaServer() throws Exception {
        assertThat(list("data_dirs", "/d/10:00,/dev/sdb:/y, a : /x:1\\,2,./rel:1,b:rel"))
                .containsExactly("/d/10:00", "/y", "/x:1,2", "./rel:1", "rel");
        assertThat(list("data_dirs", "/a#1, \\\n  /b ; was: /c")).containsExactly("/a#1", "/b");
        assertThat(list("data_dirs", "\"t:/a #1\", '/b\\'s' # two")).containsExactly("/a #1", "/b's");
    }

    @Test
    void theDirectoryOfAMetaServerIsNoListAndHasNoTag() throws Exception {
        assertThat(list("data_dir", "/a:/b,c\r\ndata_dirs = /other")).containsExactly("/a:/b,c");
    }

    @Test
    void warnsIfTheServicesWouldFindNoJava() throws Exception {
        Path launcher = Files.writeString(
                directory.resolve("sluice"),
                "#!/bin/sh\n[ \"$JAVA_HOME\" = '/opt/a b' ] || { echo 'found no jre' >&2; exit 1; }\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path environment = directory.resolve("environment");
        String check = "runuser() { shift 3; \"$@\"; }; warn_without_java";

        assertThat(call(check, launcher.toString(), environment))
                .containsExactly(
                        "found no jre",
                        "sluice: warning: no server can start or restart until then; the services take JAVA_HOME from "
                                + environment);

        Files.writeString(environment, "A=b\nJAVA_HOME=\"/opt/a b\"\n");
        assertThat(call(check, launcher.toString(), environment)).isEmpty();
    }

    private List<String> list(String option, String value) throws Exception {
        Path config = Files.writeString(
                directory.resolve("server.ini"), "# " + option + " = /old\n" + option + " = " + value + "\n");
        return call("list_directories", option, config);
    }

    private List<String> call(String function, String argument, Path file) throws Exception {
        // Without the argument "configure", the script only defines its functions.
        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        ". src/deb/control/postinst; " + function + " \"$@\"",
                        "sh",
                        argument,
                        file.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output.lines().toList();
    }
}

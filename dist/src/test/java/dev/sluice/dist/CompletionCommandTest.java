package dev.sluice.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the completion script in Bash. */
@Tag("process")
class CompletionCommandTest {
    /** Stands in for a cluster at host:1, and splits the line as Bash does. */
    private static final String COMPLETE = """
            sluice() { [[ $* != *--meta=host:1 ]] || printf '  "app_name": "%s",\\n' users orders 'u$(id)'; }
            COMP_LINE=$1
            line=${1//=/ = }
            read -r -a COMP_WORDS <<<"${line//:/ : }"
            COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
            _sluice
            printf %s "${COMPREPLY[*]}"
            """;

    private static Path script;

    @BeforeAll
    static void writeScript(@TempDir Path directory) throws IOException {
        script = Files.writeString(directory.resolve("complete"), run(0, "completion") + COMPLETE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            roll                         | rollback_bulk_load
            help roll                    | rollback_bulk_load
            fileset b                    | build
            fileset build ls --sidec     | --sidecars
            rollback-bulk-load --a       | --app
            scrub --w                    | --watch
            load --mode r                | replace
            get --meta host:1 --app u    | users
            drop --meta=host:1 --app=    | users orders
            ls --meta host:1 -a u        | ''
            load l                       | ''
            """)
    void completes(String line, String expected) throws Exception {
        Process bash = new ProcessBuilder("bash", script.toString(), "sluice " + line)
                .redirectErrorStream(true)
                .start();

        assertThat(new String(bash.getInputStream().readAllBytes(), UTF_8)).isEqualTo(expected);
        assertThat(bash.waitFor()).isZero();
    }

    @Test
    void helpAndSuggestionsIncludeShellCommands() {
        assertThat(run(0, "--help")).contains("onebox", "Bulk loads", "rollback_bulk_load");
        assertThat(run(0, "help", "rollback_bulk_load")).contains("sluice rollback_bulk_load", "--app=");
        assertThat(run(2, "rollback")).contains("Did you mean", "sluice rollback_bulk_load");
    }

    private static String run(int exitCode, String... words) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        assertThat(Sluice.run(writer, writer, words)).isEqualTo(exitCode);
        return output.toString();
    }
}

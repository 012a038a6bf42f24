package dev.sluice.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.common.config.ConfigException;
import dev.sluice.shell.fileset.FilesetCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("process")
@Tag("slow")
final class SluiceTest {
    private final StringWriter errors = new StringWriter();
    private final CommandLine command = new CommandLine(new OneboxCommand())
            .setErr(new PrintWriter(errors, true))
            .setExecutionExceptionHandler((failure, of, parsed) -> Sluice.report(failure, of));

    @TempDir
    private Path directory;

    @Test
    void unknownOptionFailsOneboxWithOneLineError() {
        int code = command.execute("--dir", directory.toString(), "-D", "replication.nosuch=1");

        assertThat(code).isEqualTo(1);
        assertThat(errors.toString().lines()).singleElement().asString().contains("replication.nosuch");
    }

    @Test
    void loadReportsUnparsableOptionsAsJson() {
        for (String wrong : List.of("--nosuch", "--timeout=2x", "--as-of=2026-12-24")) {
            assertThat(outputOfUsageError("load", "a.csv", "--app=a", wrong, "--json")
                            .lines())
                    .singleElement()
                    .asString()
                    .startsWith("{\"result\":\"usage\",\"exit_code\":2,")
                    .contains(wrong.replaceAll("=.*", ""));
            assertThat(outputOfUsageError("load", "a.csv", "--app=a", wrong)).isEmpty();
        }
    }

    @Test
    void aCommandFailsIfItsOutputCannotBeWritten() {
        for (String[] words : List.of(new String[] {"version"}, new String[] {"load", "--help"})) {
            PrintWriter closed = new PrintWriter(new StringWriter());
            closed.close();
            CommandLine root =
                    LazyCommandLine.of(Sluice.class, words).setOut(closed).setErr(new PrintWriter(errors));

            assertThat(Sluice.run(root, words)).isEqualTo(1);
        }
        assertThat(errors.toString().lines()).hasSize(2).allMatch(line -> line.contains("standard output"));
    }

    private String outputOfUsageError(String... words) {
        StringWriter out = new StringWriter();
        CommandLine root = LazyCommandLine.of(Sluice.class, words)
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(errors));
        assertThat(Sluice.run(root, words)).isEqualTo(2);
        return out.toString();
    }

    @Test
    void theCauseIsNotHiddenByHelp() throws IOException {
        CommandLine fileset = new CommandLine(new FilesetCommand())
                .setErr(new PrintWriter(errors, true))
                .setParameterExceptionHandler((wrongUse, given) -> Sluice.reportUsageError(wrongUse));
        String input = Files.createFile(directory.resolve("rows.xml")).toString();

        assertThat(fileset.execute("build", input, "--root=" + directory, "--app=a", "-p=1"))
                .isEqualTo(2);
        assertThat(errors.toString().lines()).hasSize(2);
        assertThat(errors.toString())
                .contains("rows.xml: cannot infer the format from the file name, expected .csv, .tsv, .tab, ")
                .contains(" or .parquet")
                .contains("'fileset build --help' shows the usage");
    }

    @Test
    void helpIsColoredAndOnlyUndecodableArgumentsAreRefused() throws Exception {
        assertThat(runWithLastArgument("version", "--help")).contains("\u001b[1m");
        assertThat(runWithLastArgument("help", "nosuch")).contains("nosuch").doesNotContain("\\x1B");
        assertThat(runWithLastArgument("version", "a\\377")).contains("argument 2 has bytes that are not valid");
        if (OS.LINUX.isCurrentOs()) {
            assertThat(runWithLastArgument("version", "a\\357\\277\\275")).contains("Unmatched argument");
        }
    }

    @Test
    void outputIsUtf8WithAsciiDigitsInAnyLocale(@TempDir Path scratch) throws Exception {
        Path arguments = Files.writeString(scratch.resolve("arguments"), "version \u00e9\u20ac");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Dfile.encoding=ISO-8859-1",
                        "-Duser.language=ar",
                        "-Duser.country=EG",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Sluice.class.getName(),
                        "@" + arguments)
                .redirectErrorStream(true)
                .start();
        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8)).contains("index 1: '\u00e9\u20ac'");
        assertThat(process.waitFor()).isEqualTo(2);
    }

    /** The shell expands octal escapes in the last argument, because Java cannot pass arbitrary bytes. */
    private static String runWithLastArgument(String command, String last) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                        "sh",
                        "-c",
                        "exec \"$@\" \"$(printf -- \"$0\")\"",
                        last,
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Dpicocli.ansi=true",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Sluice.class.getName(),
                        command)
                .redirectErrorStream(true);
        builder.environment().put("LC_ALL", "C.UTF-8");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        process.waitFor();
        return output;
    }

    /** The value is not a valid address, so no connection is attempted. */
    @Test
    void metaServersCanBeSetInEnvironment() throws Exception {
        for (String words : List.of("shell -c nodes", "doctor")) {
            List<String> line = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseSerialGC",
                    "-cp",
                    System.getProperty("java.class.path"),
                    Sluice.class.getName()));
            line.addAll(List.of(words.split(" ")));
            ProcessBuilder builder = new ProcessBuilder(line).redirectErrorStream(true);
            builder.environment().put("SLUICE_META", "here");
            Process process = builder.start();
            try (BufferedReader lines = process.inputReader(UTF_8)) {
                assertThat(lines.lines())
                        .as(words)
                        .hasSizeLessThan(3)
                        .first()
                        .asString()
                        .contains("'here' is not an address: expected host:port");
                assertThat(process.waitFor()).as(words).isEqualTo(2);
            } finally {
                process.destroyForcibly();
            }
        }
    }

    @Test
    void everyCommandSupportsHelpOption() {
        assertThat(new CommandLine(Sluice.class).getSubcommands())
                .isNotEmpty()
                .allSatisfy((name, subcommand) -> assertThat(
                                subcommand.getCommandSpec().findOption("--help"))
                        .as(name)
                        .isNotNull());
    }

    @Test
    void everyCommandPrintsItsHelp() {
        new CommandLine(Sluice.class).getSubcommands().values().forEach(SluiceTest::assertPrintsHelp);
    }

    @Test
    void helpSummarizesLoadInASentence() {
        StringWriter output = new StringWriter();
        Sluice.run(new PrintWriter(output), new PrintWriter(output), new String[] {"--help"});

        assertThat(output.toString()).containsPattern("load +Loads files");
    }

    @Test
    void helpBeginsWithExamplesThatParse() {
        for (String arguments : new String[] {"--help", "load --help"}) {
            StringWriter output = new StringWriter();
            Sluice.run(new PrintWriter(output), new PrintWriter(output), arguments.split(" "));
            String start = output.toString().split("Usage:", 2)[0].replace("\\\n", "");

            assertThat(start.lines().filter(line -> line.startsWith("  sluice ")))
                    .anyMatch(line -> line.contains("sluice load "))
                    .allSatisfy(line -> Sluice.allCommands()
                            .parseArgs(line.replace("  sluice ", "").split(" +")));
        }
    }

    private static void assertPrintsHelp(CommandLine command) {
        String name = command.getCommandSpec().qualifiedName();
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);

        int code = Sluice.run(writer, writer, (name.replaceFirst("sluice ", "") + " --help").split(" "));

        assertThat(code).as("%s", output).isZero();
        assertThat(output.toString()).contains("Usage:");
        command.getSubcommands().values().forEach(SluiceTest::assertPrintsHelp);
    }

    @Test
    void internalErrorKeepsStackTrace() throws Exception {
        assertThat(Sluice.report(new ConfigException("what is wrong"), command)).isEqualTo(1);
        assertThatThrownBy(() -> Sluice.report(new IllegalStateException("a bug"), command))
                .isInstanceOf(IllegalStateException.class);
    }
}

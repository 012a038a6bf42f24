package dev.sluice.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code bin/sluice test} with a script in Maven's place, which prints its arguments and leaves a prepared report. */
@Tag("process")
class TestCommandTest {
    private static final String PASSED = "  <testcase name=\"passes\" classname=\"a.ATest\" time=\"0.1\"/>\n";
    private static final String FAILED = """
              <testcase name="fails" classname="a.ATest" time="0.1">
                <failure message="no"><![CDATA[output that looks like a report:

              <testcase name="other" classname="a.ATest"/>
                <error message="no"/>
            ]]></failure>
              </testcase>
            """;
    private static final String SKIPPED = """
              <testcase name="skips" classname="a.ATest" time="0.0">
                <skipped/>
              </testcase>
            """;

    @TempDir
    private Path home;

    private boolean isCi;

    private record Result(int code, List<String> lines, List<String> log) {
        String lastLine() {
            return lines.get(lines.size() - 1);
        }

        List<String> mavenArguments() {
            return Stream.concat(lines.stream(), log.stream())
                    .filter(line -> line.startsWith("mvn "))
                    .flatMap(line -> List.of(line.split(" ", -1)).stream())
                    .toList();
        }
    }

    @BeforeEach
    void makeCheckout() throws IOException {
        Files.copy(
                Path.of("../bin/sluice"),
                Files.createDirectories(home.resolve("bin")).resolve("sluice"));
        for (String file : List.of("bin/checkout.sh", "bin/test.sh", "bin/programs.sh")) {
            Files.copy(Path.of("..", file), home.resolve(file));
        }
        Files.createFile(home.resolve("pom.xml"));
        // The launcher finds these programs, and so installs nothing.
        for (String program : List.of(
                "ip",
                "unshare",
                "debootstrap",
                "systemd-nspawn",
                "chromium",
                "faketime",
                "promtool",
                "apt-get",
                "micromamba",
                "node",
                "npm",
                "redis-cli")) {
            script(program, "");
        }
    }

    @Test
    void aFailedTestIsNamedAndCountedAndFailsTheCommand() throws Exception {
        Result result = run(PASSED + FAILED + PASSED + SKIPPED, 0);

        assertThat(result.lines).contains("FAILED a.ATest.fails", "SKIPPED a.ATest.skips");
        assertThat(result.lastLine()).isEqualTo("2 passed, 1 failed, 1 skipped");
        assertThat(result.code).isOne();
    }

    @Test
    void failuresAreShownInFullAndTheRestIsLogged() throws Exception {
        Path reports = Files.createDirectories(home.resolve("common/target/surefire-reports"));
        List<String> failure = List.of("a.ATest.fails <<< FAILURE!", "expected 1", "at a.ATest.fails(ATest.java:7)");
        Files.write(reports.resolve("a.ATest.txt"), failure);
        Files.writeString(reports.resolve("a.OldTest.txt"), "a.OldTest.fails <<< FAILURE!");

        Result result = run(FAILED, 0);

        assertThat(result.lines)
                .containsSequence(failure)
                .noneMatch(line -> line.startsWith("mvn ") || line.contains("OldTest"));
        assertThat(result.log).hasSize(2).allMatch(line -> line.startsWith("mvn "));
    }

    @Test
    void aSkippedTestFailsOnlyInCi() throws Exception {
        assertThat(run(PASSED + SKIPPED, 0).code).isZero();

        isCi = true;

        assertThat(run(PASSED, 0).code).isZero();
        assertThat(run(PASSED + SKIPPED, 0).code).isOne();
    }

    @Test
    void aMissingProgramEndsCiBeforeTheBuild() throws Exception {
        isCi = true;

        Result result = run(PASSED, 0, "--all");

        assertThat(result.lastLine()).contains("will not run");
        assertThat(result.mavenArguments()).isEmpty();
        assertThat(result.code).isOne();
    }

    @Test
    void installingBuildsNothingAndFailsOnlyInCi() throws Exception {
        Result result = run(PASSED, 0, "--install");

        assertThat(result.lines).anyMatch(line -> line.contains("installing pyarrow"));
        assertThat(result.mavenArguments()).isEmpty();
        assertThat(result.code).isZero();
        isCi = true;
        assertThat(run(PASSED, 0, "--install").code).isOne();
    }

    @Test
    void theReportsOfAnEarlierRunDoNotCount() throws Exception {
        Path reports = Files.createDirectories(home.resolve("bulkload/core/target/surefire-reports"));
        Files.writeString(reports.resolve("TEST-old.xml"), FAILED);

        Result result = run(PASSED, 0);

        assertThat(result.lastLine()).isEqualTo("1 passed, 0 failed, 0 skipped");
        assertThat(result.code).isZero();
    }

    @Test
    void aBrokenBuildOrARunWithoutTestsFails() throws Exception {
        Result broken = run(PASSED, 1);
        assertThat(broken.lastLine()).isEqualTo("1 passed, 0 failed, 0 skipped");
        assertThat(broken.code).isOne();

        Result empty = run("", 0);
        assertThat(empty.lastLine()).isEqualTo("0 passed, 0 failed, 0 skipped");
        assertThat(empty.code).isOne();
    }

    @Test
    void theOptionsSelectTestsSeedsAndTries() throws Exception {
        assertThat(run(PASSED, 0).mavenArguments())
                .contains("-DexcludedGroups=long,slow", "-Dunchecked")
                .noneMatch(argument -> argument.contains("seed"));
        for (String option : List.of("--all", "-Dtest=ATest")) {
            assertThat(run(PASSED, 0, option).mavenArguments())
                    .contains("-DexcludedGroups=long")
                    .doesNotContain("-Dunchecked", "-pl");
        }
        assertThat(run(PASSED, 0, "--long", "--explore=7", "--tries=100", "-Dtest=ATest")
                        .mavenArguments())
                .contains(
                        "-Dgroups=long",
                        "-DexcludedGroups=alone,soak",
                        "-Dgroups=alone",
                        "-DexcludedGroups=soak",
                        "-Dsluice.seeds.first=7",
                        "-Dsluice.tries.factor=100",
                        "-Dtest=ATest")
                .doesNotContain("-DexcludedGroups=long");
        assertThat(run(PASSED, 0, "--soak").mavenArguments())
                .contains("-Dgroups=long")
                .doesNotContain("-DexcludedGroups=soak", "-DexcludedGroups=alone,soak");
        assertThat(run(PASSED, 0, "--explore").mavenArguments())
                .anyMatch(argument -> argument.matches("-Dsluice\\.seeds\\.first=\\d+"));
        assertThat(run(PASSED, 0, "--tries=0").lastLine()).contains("a factor from 1 to");
    }

    @Test
    void theSummaryHasEachStageWithItsTenSlowestClasses() throws Exception {
        StringBuilder report = new StringBuilder();
        for (int seconds = 1; seconds <= 12; seconds++) {
            report.append("<testsuite name=\"a.Test" + seconds + "\" time=\"" + seconds + ".5\">\n" + PASSED);
        }

        Result result = run(report.toString(), 0, "--all");

        assertThat(result.lines)
                .filteredOn(line -> line.matches(".*: \\d+ min \\d+ s"))
                .map(line -> line.substring(0, line.indexOf(':')))
                .containsExactly("build", "short tests", "long tests", "tests that run alone");
        assertThat(result.lines)
                .filteredOn(line -> line.contains(" s  a.Test"))
                .hasSize(30)
                .startsWith("    12.5 s  a.Test12")
                .endsWith("     3.5 s  a.Test3");
        assertThat(result.lastLine()).isEqualTo("36 passed, 0 failed, 0 skipped");
        assertThat(Files.readAllLines(home.resolve("target/test-times.tsv")))
                .hasSize(36)
                .startsWith("12.5\ta.Test12\tshort tests")
                .endsWith("1.5\ta.Test1\ttests that run alone");
    }

    @Test
    void onlyCiStopsAfterARedStage() throws Exception {
        Files.writeString(home.resolve("bin/test.sh"), "install_programs() { :; }\n", StandardOpenOption.APPEND);
        assertThat(run(FAILED, 0, "--all").lastLine()).isEqualTo("0 passed, 3 failed, 0 skipped");

        isCi = true;

        assertThat(run(PASSED, 0, "--all").lastLine()).isEqualTo("3 passed, 0 failed, 0 skipped");
        for (String report : List.of(FAILED, SKIPPED)) {
            Result result = run(report, 0, "--all");
            assertThat(result.mavenArguments()).doesNotContain("-Dgroups=long", "-Dgroups=alone");
            assertThat(result.lines).contains("long tests: not run, because an earlier stage is red");
            assertThat(result.code).isOne();
        }
    }

    @Test
    void aSoakRunsInNamedParts() throws Exception {
        Result result = run(PASSED, 0, "--soak=model,extended");

        assertThat(result.mavenArguments())
                .contains("-Dtest=ModelTest,!SimulationTest,!PartitionAttackTest,!NewerDataTest")
                .containsSequence("-Dsluice.effort=extended", "-Dgroups=extended", "-DexcludedGroups=alone")
                .contains("-Dgroups=alone&extended")
                .doesNotContain("-Dgroups=long");
        assertThat(result.lastLine()).isEqualTo("3 passed, 0 failed, 0 skipped");
        for (String wrong : List.of("--soak=", "--soak=model,modle")) {
            assertThat(run(PASSED, 0, wrong).lastLine()).contains(wrong, "calm-nights");
        }
    }

    @Test
    void aPackageFailsUnlessNineOfTenMutantsAreKilled() throws Exception {
        Files.createDirectories(home.resolve("common/src/test/java"));
        Files.createFile(Files.createDirectories(home.resolve("common/src/main/java/dev/sluice/a"))
                .resolve("A.java"));
        String killed = "A.java,dev.sluice.a.A,pit.Math,add,3,KILLED,ATest\n";
        String missed = "A.java,dev.sluice.a.A,pit.Math,add,7,NO_COVERAGE,none\n";

        Result result = run(killed.repeat(9) + missed, 0, "--mutate=a.A");

        assertThat(result.lines).anyMatch(line -> line.startsWith("a: 9 of 10 mutants killed (90 %)"));
        assertThat(home.resolve("target/mutants/a/survivors.txt")).hasContent("A.java:7 add Math NO_COVERAGE");
        assertThat(result.code).isZero();
        assertThat(run(killed.repeat(8) + missed, 0, "--mutate=a").code).isOne();
        assertThat(run("", 0, "--mutate=a").code).isOne();
        assertThat(run(killed, 1, "--mutate=a").code).isOne();
        assertThat(run(killed, 0, "--mutate=a.B").lastLine()).contains("no such class");
        assertThat(run(killed, 0, "--mutate=b").lastLine()).contains("no such package");
    }

    @Test
    void aQuickRunOmitsOtherModulesAndTaggedTests() throws Exception {
        for (String module : List.of("common", "client")) {
            Files.createDirectories(home.resolve(module + "/src/test/java"));
            Files.createFile(home.resolve(module + "/pom.xml"));
        }
        assertThat(run(PASSED, 0, "--quick").mavenArguments()).containsSequence("-pl", "client,common");

        Result result = run(PASSED, 0, "--quick", "common/");

        assertThat(result.mavenArguments())
                .containsSequence("-Pquick", "-pl", "common", "-am")
                .contains("-DexcludedGroups=long,process");
        assertThat(home.resolve("common/target/quick/selected")).exists();
        assertThat(home.resolve("client/target/quick/selected")).doesNotExist();
        assertThat(result.lastLine()).isEqualTo("1 passed, 0 failed, 0 skipped");
        assertThat(run(PASSED, 0, "--quick", "comon").lastLine()).contains("expected the directory of a module");
    }

    @Test
    void namedTestsShareTheLaunchersBuildAndInstallNothing() throws Exception {
        addTestClass("common", "ATest");
        addTestClass("bulkload/core", "BTest");
        addTestClass("client", "CTest");

        Result result = run(PASSED, 0, "ATest#pass*+typo", "BTest", "-Dsluice.seed=7");

        assertThat(result.mavenArguments())
                .containsSequence("-pl", "common,bulkload/core", "-am")
                .contains("-Dunchecked", "-Dtest=ATest#pass*+typo,BTest", "-Dsluice.seed=7")
                .noneMatch(argument -> argument.contains("Groups"));
        assertThat(result.lines).noneMatch(line -> line.contains("installing"));
        assertThat(result.lines)
                .endsWith(
                        "FAILED ATest#typo: no test has this name",
                        "FAILED BTest#*: no test has this name",
                        "1 passed, 2 failed, 0 skipped");
        assertThat(run(PASSED, 0, "TypoTest").lastLine()).contains("there is no test class TypoTest");
        assertThat(run(PASSED, 0, "--all", "ATest").lastLine()).endsWith("run: bin/sluice test ATest");
    }

    /** ArchUnit's reports look like this. */
    @Test
    void aNamedTestMayBeReportedWithoutItsPackage() throws Exception {
        addTestClass("common", "ATest");

        assertThat(run(PASSED.replace("a.ATest", "ATest"), 0, "ATest").code).isZero();
    }

    @Test
    void aNamedTestIsRepeatedOnceWithTheProgramThatItLacked() throws Exception {
        addTestClass("common", "ATest");
        String lacking = SKIPPED.replace(
                "<skipped/>", "<skipped message=\"pyarrow is missing: run bin/sluice test --install=pyarrow\"/>");

        Result result = run(lacking, 0, "ATest");

        assertThat(result.lines)
                .filteredOn(line -> line.contains("installing"))
                .singleElement()
                .asString()
                .contains("pyarrow");
        assertThat(result.mavenArguments()).filteredOn("-Dtest=ATest"::equals).hasSize(2);
        assertThat(result.lastLine()).isEqualTo("0 passed, 0 failed, 1 skipped");
        assertThat(result.code).isOne();
    }

    @Test
    void aNamedTestGetsTheSparkJobsAndShadedJarsThatItUses() throws Exception {
        addTestClass("bulkload/spark", "BTest");
        addTestClass("common", "ATest");
        assertThat(run(PASSED, 0, "ATest").mavenArguments()).contains("common").doesNotContain("-Dshade.skipped=false");

        // Written in one piece, these names would apply to this class too.
        Files.writeString(
                home.resolve("common/src/test/java/a/ATest.java"),
                String.join("", "Published", "Jars \"dev.sluice", ".bulkload.spark.Job\""));

        assertThat(run(PASSED, 0, "ATest").mavenArguments()).contains("common,bulkload/spark", "-Dshade.skipped=false");
    }

    @Test
    void theCoreTestsNameAChangedClassThatTheyOmit() throws Exception {
        addTestClass("common", "ATest");
        addTestClass("common", "LongTest");
        script("git", "printf ' M common/src/test/java/a/%s.java\\n' ATest LongTest DeletedTest");

        Result result = run(PASSED, 0);

        assertThat(result.lines)
                .filteredOn(line -> line.contains("has changed"))
                .singleElement()
                .asString()
                .endsWith("bin/sluice test LongTest");
        assertThat(result.code).isZero();
    }

    private void addTestClass(String module, String name) throws IOException {
        Files.createFile(Files.createDirectories(home.resolve(module + "/src/test/java/a"))
                .resolve(name + ".java"));
    }

    @Test
    void aPackageRefusesTheDevelopmentCommands() throws Exception {
        Files.delete(home.resolve("bin/checkout.sh"));
        Files.delete(home.resolve("pom.xml"));
        Files.createDirectories(home.resolve("lib"));

        for (String command : List.of("test", "benchmark", "package")) {
            Result result = launch(List.of("bash", "bin/sluice", command));
            assertThat(result.lastLine()).startsWith("sluice: " + command + " needs a checkout of the sources");
            assertThat(result.code).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void warningsAreErrorsOnlyInCi(boolean ci) throws Exception {
        isCi = ci;

        Result result = run(PASSED, 0, "-pl", "common");

        assertThat(result.code).isZero();
        assertThat(result.mavenArguments().contains("-Dmaven.compiler.failOnWarning=true"))
                .isEqualTo(ci);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void ciPacksTheServerLogsOfFailedTests() throws Exception {
        List<String> command =
                List.of(Path.of("../.ci/logs").toAbsolutePath().toString(), home.toString(), "logs.tar.gz");
        assertThat(launch(command).code).as("after a failed build").isZero();
        List<String> logs = List.of("junit-1/cluster/meta-1.log", "tmp.a.failed/junit-2/host:1/replica 1.log.2");
        List<String> others = List.of("junit-1/log/0000000001.log", "junit-1/server.key", "other/server.log");
        for (String file : Stream.concat(logs.stream(), others.stream()).toList()) {
            Files.createDirectories(home.resolve(file).getParent());
            Files.createFile(home.resolve(file));
        }

        assertThat(launch(command).code).isZero();

        assertThat(launch(List.of("tar", "tf", "logs.tar.gz")).lines).containsExactlyInAnyOrderElementsOf(logs);
    }

    private Result run(String report, int mavenCode, String... arguments) throws Exception {
        Files.writeString(home.resolve("report"), report);
        script("mvn", """
                echo "mvn $*"
                case "$*" in
                  --version | *-DskipTests*) exit ;;
                  *,mutants*) reports=target/mutants/a; cp report $reports/mutations.csv ;;
                  *-Pquick*) reports=common/target/quick/surefire-reports ;;
                  *) reports=common/target/surefire-reports ;;
                esac
                mkdir -p $reports
                cp report $reports/TEST-a.ATest.xml
                exit""" + " " + mavenCode);
        List<String> command = new ArrayList<>(List.of("bash", "bin/sluice", "test"));
        command.addAll(List.of(arguments));
        return launch(command);
    }

    private Result launch(List<String> command) throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(home.toFile()).redirectErrorStream(true);
        builder.environment().put("PATH", home.resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("CI", String.valueOf(isCi));
        builder.environment().put("XDG_CACHE_HOME", home.resolve("cache").toString());
        Path log = Files.writeString(
                Files.createDirectories(home.resolve("target")).resolve("test.log"), "");
        Process process = builder.start();
        String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
        return new Result(process.waitFor(), printed.lines().toList(), Files.readAllLines(log));
    }

    private void script(String name, String body) throws IOException {
        Path script = Files.writeString(home.resolve("bin").resolve(name), "#!/bin/sh\n" + body + "\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}

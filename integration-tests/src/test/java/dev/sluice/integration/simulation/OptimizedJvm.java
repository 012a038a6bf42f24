package dev.sluice.integration.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a long computation in a separate JVM with the C2 compiler. Test JVMs use only C1, whose code takes twice as long. */
final class OptimizedJvm {
    /** Inlining is reduced because the profile is flat: with the defaults, compile time would eat much of the gain. */
    private static final List<String> OPTIONS = List.of(
            "-ea",
            "-Xmx1g",
            "-Xmn128m",
            "-XX:+IgnoreUnrecognizedVMOptions",
            "-XX:+UseSerialGC",
            "-XX:+UseTransparentHugePages",
            "-XX:-OmitStackTraceInFastThrow",
            "-XX:MaxInlineLevel=6",
            "-XX:FreqInlineSize=70",
            "-XX:InlineSmallCode=700");

    private OptimizedJvm() {}

    /** Runs the program with the {@code sluice.…} properties and prints its output. Fails with that output if the program fails. */
    static void run(Class<?> program, Path output) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(OPTIONS);
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("sluice."))
                .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
        command.addAll(
                List.of("-Dfile.encoding=UTF-8", "-cp", System.getProperty("java.class.path"), program.getName()));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        // Kill the process even if the test is aborted.
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly, "optimized-jvm-end"));
        try {
            boolean hasEnded = process.waitFor(1, TimeUnit.HOURS);
            Files.copy(output, System.out);
            if (!hasEnded || process.exitValue() != 0) {
                throw new AssertionError(program.getSimpleName()
                        + (hasEnded ? " failed: " : " did not end: ")
                        + new String(Files.readAllBytes(output), UTF_8));
            }
        } finally {
            process.destroyForcibly();
        }
    }
}

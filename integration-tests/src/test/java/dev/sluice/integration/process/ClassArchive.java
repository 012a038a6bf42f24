package dev.sluice.integration.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.LoadStatus;
import dev.sluice.common.file.LocalFileSystem;
import dev.sluice.dist.onebox.OneboxProcesses;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A class data sharing archive for servers with {@link OneboxProcesses#OUR_CLASSES}, which nearly halves the CPU time of their start. All
 * test JVMs share one, until a jar or the JDK changes.
 */
final class ClassArchive {
    private static final Path DIRECTORY = Path.of("target", "class-archive").toAbsolutePath();
    private static final Path ARCHIVE = DIRECTORY.resolve("servers.jsa");
    private static final Path CLASSES = DIRECTORY.resolve("classes.txt");
    /** Written last, so it also marks the archive as complete. */
    private static final Path INPUTS = DIRECTORY.resolve("inputs.txt");

    private static final List<String> JARS = Stream.of(OneboxProcesses.OUR_CLASSES.split(File.pathSeparator))
            .takeWhile(entry -> entry.endsWith(".jar"))
            .toList();

    private ClassArchive() {}

    /** Creates the archive unless it is current, and returns its path. */
    static synchronized Path prepare() throws IOException {
        try (FileChannel lock = FileChannel.open(Path.of(DIRECTORY + ".lock"), CREATE, WRITE)) {
            lock.lock();
            List<String> inputs = describeInputs();
            if (!Files.exists(INPUTS) || !Files.readAllLines(INPUTS).equals(inputs)) {
                new LocalFileSystem().deleteTree(DIRECTORY);
                Files.createDirectories(DIRECTORY);
                Files.write(CLASSES, classesOfALoad());
                dump(String.join(File.pathSeparator, JARS), ARCHIVE);
                Files.write(INPUTS, inputs);
            }
            return ARCHIVE;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while creating " + ARCHIVE, e);
        } catch (Exception e) {
            throw new IOException("cannot create " + ARCHIVE + "; the logs are in its directory", e);
        }
    }

    /** Archives the same classes for another copy of the jars. */
    static Path prepareCopy(String classPath, Path archive) throws IOException, InterruptedException {
        prepare();
        dump(classPath, archive);
        return archive;
    }

    /** What the JVM compares before it uses an archive. */
    private static List<String> describeInputs() {
        List<String> inputs = new ArrayList<>(List.of(System.getProperty("java.home") + " " + Runtime.version()));
        JARS.stream().map(File::new).forEach(jar -> inputs.add(jar + " " + jar.length() + " " + jar.lastModified()));
        return inputs;
    }

    /** Runs a cluster through a load, and returns the classes that its servers used. */
    private static Set<String> classesOfALoad() throws Exception {
        Path lists = Files.createDirectory(DIRECTORY.resolve("lists"));
        List<String> options = new ArrayList<>(FastStartupJvmOptions.JVM_OPTIONS);
        options.add("-XX:DumpLoadedClassList=" + lists.resolve("%p"));
        try (ProcessCluster cluster = ProcessCluster.start(DIRECTORY, 1, Map.of(), ProcessCluster.CLIENT, options)) {
            cluster.admin().startBulkLoad(cluster.buildFileSet("store", new UniqueLoadRows(0, 1)));
            cluster.awaitStatus(LoadStatus::isEnded);
            cluster.awaitEqualReplicas();
        }
        Set<String> classes = new LinkedHashSet<>();
        try (Stream<Path> files = Files.list(lists)) {
            for (Path list : files.sorted().toList()) {
                // A server halts without flushing its list, so the last line may be cut. Java numbers the classes
                // of each list.
                List<String> lines = Files.readAllLines(list);
                lines.subList(0, lines.size() - 1).stream()
                        .filter(line -> !line.contains(" source: "))
                        .forEach(line -> classes.add(line.replaceFirst(" id: \\d+$", "")));
            }
        }
        return classes;
    }

    private static void dump(String classPath, Path archive) throws IOException, InterruptedException {
        Path log = archive.resolveSibling("dump.log");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xshare:dump",
                        // A JVM reports on standard output if this option differs from that of its archive.
                        "--enable-native-access=ALL-UNNAMED",
                        "-Xmx512m",
                        "-XX:+UseSerialGC",
                        "-XX:SharedClassListFile=" + CLASSES,
                        "-XX:SharedArchiveFile=" + archive,
                        "-cp",
                        classPath)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(4, TimeUnit.MINUTES)).as("the dump ends").isTrue();
            assertThat(process.exitValue()).as(Files.readString(log, UTF_8)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }
}

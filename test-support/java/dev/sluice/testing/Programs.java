package dev.sluice.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the programs that {@code bin/programs.sh} installs, by their names there. A test whose program is missing is skipped.
 * {@code bin/sluice test CLASS} reads the name from the reason, installs that program, and repeats the test.
 */
public final class Programs {
    private static final Path CACHE = Path.of(
            Objects.requireNonNullElse(System.getenv("XDG_CACHE_HOME"), System.getenv("HOME") + "/.cache"), "sluice");

    private Programs() {}

    public static String onPath(String name) {
        return require(name, findOnPath(name));
    }

    /** Returns a file of the named program, given its path below the cache directory. */
    public static String cached(String name, String file) {
        return require(name, findInCache(file));
    }

    /** Returns a Python that has pyarrow. */
    public static String pyarrow() {
        return Objects.requireNonNullElseGet(
                System.getenv("PYARROW_PYTHON"), () -> cached("pyarrow", "pyarrow/bin/python"));
    }

    /** Returns the launcher of the oldest Java on which the published libraries run. */
    public static String oldestJava() {
        return cached("java", "java-17/lib/jvm/bin/java");
    }

    public static Optional<Path> findOnPath(String file) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .map(directory -> Path.of(directory, file))
                .filter(Files::isExecutable)
                .findFirst();
    }

    public static Optional<Path> findInCache(String file) {
        return Optional.of(CACHE.resolve(file)).filter(Files::exists);
    }

    public static String require(String name, Optional<Path> found) {
        assumeTrue(found.isPresent(), name + " is missing: run bin/sluice test --install=" + name);
        return found.orElseThrow().toString();
    }
}

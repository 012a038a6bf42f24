package dev.sluice.integration.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Small file systems in memory, which keep their content while they are unmounted. Without root, the calling test is skipped. */
public final class MountedDisks implements AutoCloseable {
    private final Path directory;
    private final List<Path> mounted = new ArrayList<>();

    public MountedDisks(Path directory) {
        this.directory = directory;
    }

    /** Creates a disk, and returns the path at which its content is always visible. */
    public Path create(String name, int megabytes) throws IOException {
        Path disk = Files.createDirectories(directory.resolve(name));
        assumeTrue(
                run("mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "sluice-test", disk.toString()) == 0,
                "NOT TESTED: this user may not mount a file system (needs root)");
        mounted.add(disk);
        return disk;
    }

    void mount(Path disk, Path mountPoint) throws IOException {
        Files.createDirectories(mountPoint);
        assertThat(run("mount", "--bind", disk.toString(), mountPoint.toString()))
                .isZero();
        mounted.add(mountPoint);
    }

    void resize(Path disk, int megabytes) throws IOException {
        assertThat(run("mount", "-o", "remount,size=" + megabytes + "m", disk.toString()))
                .isZero();
    }

    /** Unmounts lazily: open files stay usable. */
    void unmount(Path mountPoint) throws IOException {
        assertThat(run("umount", "-l", mountPoint.toString())).isZero();
        mounted.remove(mountPoint);
    }

    @Override
    public void close() throws IOException {
        while (!mounted.isEmpty()) {
            unmount(mounted.get(mounted.size() - 1));
        }
    }

    static int run(String... command) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .onExit()
                .join()
                .exitValue();
    }
}

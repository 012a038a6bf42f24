package dev.sluice.bulkload.spark;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.security.AccessControlException;
import org.apache.hadoop.util.Progressable;

/** A local file system with fault injection: writes or reads of the files that a test selects fail. */
public final class FaultyFileSystem extends RawLocalFileSystem {
    private static final Queue<String> OPENED = new ConcurrentLinkedQueue<>();
    private static volatile Predicate<Path> fault = path -> false;
    private static volatile Predicate<Path> openFault = path -> false;

    /** Makes writes to matching files fail partway through. */
    static void failOn(Predicate<Path> newFault) {
        fault = newFault;
    }

    /** Makes matching files fail when they are opened for reading. */
    static void failOnOpen(Predicate<Path> newFault) {
        openFault = newFault;
    }

    /** Returns the value of option {@code fs.faulty.name} at the time each file was opened. */
    static List<String> namesOfOpened() {
        return List.copyOf(OPENED);
    }

    @Override
    public void initialize(URI uri, Configuration conf) throws IOException {
        super.initialize(uri, conf);
        OPENED.add(conf.get("fs.faulty.name", "none"));
    }

    static void heal() {
        fault = path -> false;
        openFault = path -> false;
    }

    @Override
    public URI getUri() {
        return URI.create("faulty:///");
    }

    @Override
    public String getScheme() {
        return "faulty";
    }

    @Override
    public FSDataOutputStream create(
            Path path,
            FsPermission permission,
            boolean overwrite,
            int bufferSize,
            short replication,
            long blockSize,
            Progressable progress)
            throws IOException {
        failMaybe(path);
        return super.create(path, permission, overwrite, bufferSize, replication, blockSize, progress);
    }

    @Override
    public FSDataOutputStream create(
            Path path, boolean overwrite, int bufferSize, short replication, long blockSize, Progressable progress)
            throws IOException {
        failMaybe(path);
        return super.create(path, overwrite, bufferSize, replication, blockSize, progress);
    }

    @Override
    public FSDataInputStream open(Path path, int bufferSize) throws IOException {
        if (openFault.test(path)) {
            throw new AccessControlException(path + ": the test lets this fail");
        }
        return super.open(path, bufferSize);
    }

    private void failMaybe(Path path) throws IOException {
        if (fault.test(path)) {
            try (FSDataOutputStream out = super.create(path, true, 4096, (short) 1, 4096, null)) {
                out.write(1);
            }
            throw new AccessControlException(path + ": the test lets this fail");
        }
    }
}

package dev.sluice.dist.doctor;

import com.github.luben.zstd.util.Native;
import dev.sluice.common.config.ConfigException;
import dev.sluice.replica.disk.FileDescriptorBudget;
import dev.sluice.replica.engine.EngineMemory;
import java.util.function.Supplier;
import org.rocksdb.RocksDB;

/** Checks of the host requirements that all servers share. */
final class MachineChecks {
    private static final long REPLICAS_WANTED = 300;

    private MachineChecks() {}

    static Finding java(Runtime.Version version, String home) {
        return Finding.fine("java", version + " in " + home);
    }

    /** The JVM has already raised its soft limit to the hard limit, which only root can raise. */
    static Finding openFiles(FileDescriptorBudget limit) {
        return limit.replicasMax() >= REPLICAS_WANTED
                ? Finding.fine("open files", limit.toString())
                : Finding.problem(
                        "open files",
                        limit.toString(),
                        "as root, set LimitNOFILE=524288 in the systemd unit, or add the line '"
                                + System.getProperty("user.name")
                                + " - nofile 524288' to /etc/security/limits.conf, which applies from the next login");
    }

    /** Loads the native libraries that have no fallback in Java. */
    static void loadNativeLibraries() {
        RocksDB.loadLibrary();
        Native.load();
    }

    /** Checks that native libraries load. Those that are not shipped unpacked are extracted to the temporary directory, which may be mounted noexec. */
    static Finding nativeLibraries(Runnable load, String directory) {
        try {
            load.run();
            return Finding.fine("native libraries", "RocksDB and Zstandard are loaded");
        } catch (RuntimeException | LinkageError e) {
            return Finding.problem(
                    "native libraries",
                    "cannot be extracted and loaded from " + directory + ": " + e.getMessage(),
                    "make the directory writable and mount it without 'noexec', or choose another with"
                            + " JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=DIR");
        }
    }

    static Finding memory(Supplier<EngineMemory> memory) {
        try {
            return Finding.fine("memory", memory.get().toString());
        } catch (ConfigException e) {
            return Finding.problem("memory", "the settings do not fit this machine", String.valueOf(e.getMessage()));
        }
    }
}

package dev.sluice.integration.process;

import dev.sluice.dist.onebox.OneboxProcesses;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** JVM options that speed up short-lived test processes. */
public final class FastStartupJvmOptions {
    /** Disables the C2 compiler and bytecode verification, which would otherwise dominate the run time. */
    public static final List<String> JVM_OPTIONS =
            List.of("-XX:TieredStopAtLevel=1", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote");

    private FastStartupJvmOptions() {}

    /** Adds the {@link ClassArchive}. A JVM ignores it unless its class path is {@link OneboxProcesses#OUR_CLASSES}. */
    public static List<String> withClassArchive() throws IOException {
        List<String> options = new ArrayList<>(JVM_OPTIONS);
        options.add("-XX:SharedArchiveFile=" + ClassArchive.prepare());
        return options;
    }
}

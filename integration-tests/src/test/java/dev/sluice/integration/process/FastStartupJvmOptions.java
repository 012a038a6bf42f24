package dev.sluice.integration.process;

import java.util.List;

/** JVM options that speed up short-lived test processes. */
public final class FastStartupJvmOptions {
    /** Disables the C2 compiler and bytecode verification, which would otherwise dominate the run time. */
    public static final List<String> JVM_OPTIONS =
            List.of("-XX:TieredStopAtLevel=1", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote");

    private FastStartupJvmOptions() {}
}

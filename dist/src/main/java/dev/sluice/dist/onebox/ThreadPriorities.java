package dev.sluice.dist.onebox;

import java.util.List;

/** JVM options that map a server's Java thread priorities to operating system nice values. */
public final class ThreadPriorities {
    /**
     * Maps the lowest priority, which load threads use, to nice 10. Under CPU contention they get about a tenth of the CPU time of a
     * client-serving thread, plus any idle time. All other threads stay at nice 0, including those the JVM would raise. Requires no
     * privileges. Keep in sync with {@code bin/sluice}.
     */
    public static final List<String> JVM_OPTIONS = List.of(
            "-XX:ThreadPriorityPolicy=1",
            "-XX:JavaPriority1_To_OSPriority=10",
            "-XX:JavaPriority8_To_OSPriority=0",
            "-XX:JavaPriority9_To_OSPriority=0",
            "-XX:JavaPriority10_To_OSPriority=0");

    private ThreadPriorities() {}
}

package dev.sluice.common.time;

import java.util.concurrent.ThreadFactory;

/** Creates threads that do not keep the JVM alive. */
public final class Daemons {
    private Daemons() {}

    public static ThreadFactory named(String name) {
        return task -> create(name, task);
    }

    public static Thread create(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }
}

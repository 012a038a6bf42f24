package dev.sluice.common.file.testing;

import dev.sluice.common.file.FileSystem;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Another file system, of which one directory can hang as a disk does that does not answer: whoever comes to a file there, or has
 * one open, waits until it goes on. The rest is as before. Safe for use by several threads.
 */
public final class HangingFiles {
    private final FileSystem files;
    private @Nullable Path hanging;
    private int waiting;

    public HangingFiles(FileSystem files) {
        this.files = files;
    }

    /** What is given to the code under test. */
    public FileSystem files() {
        return guarded(FileSystem.class, files, null);
    }

    /** From now on everything that is done below that directory waits. */
    public synchronized void hang(Path directory) {
        hanging = directory;
    }

    /** The disk answers again, and all who wait go on. */
    public synchronized void goOn() {
        hanging = null;
        notifyAll();
    }

    /** So many threads wait for the disk. */
    public synchronized int waiting() {
        return waiting;
    }

    /** @param opened where the target lies; null: each call says so */
    private <T> T guarded(Class<T> type, T target, @Nullable Path opened) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Path path =
                            opened == null && arguments != null && arguments[0] instanceof Path first ? first : opened;
                    if (path != null) {
                        await(path);
                    }
                    Object result = call(target, method, arguments);
                    return result instanceof FileSystem.File file ? guarded(FileSystem.File.class, file, path) : result;
                }));
    }

    private static @Nullable Object call(Object target, Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private synchronized void await(Path path) throws InterruptedIOException {
        waiting++;
        try {
            while (hanging != null && path.startsWith(hanging)) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(path + ": interrupted while the disk did not answer");
        } finally {
            waiting--;
        }
    }
}

package dev.sluice.meta.load;

import java.util.concurrent.Executor;

/** Runs work that waits for a block store. One store may hold directories that hang beside healthy ones. */
@FunctionalInterface
public interface StoreExecutors {
    /**
     * The threads for one owner in one store. Work that hangs delays only other work of the same owner.
     *
     * @param store the name of a configured store, or one of a fixed set of other names
     */
    Executor of(String store, String owner);

    /** The owner of work for one app below one directory. The app is empty for work on the whole directory. */
    static String owner(String directory, String appName) {
        return "app '" + appName + "' in " + directory;
    }
}

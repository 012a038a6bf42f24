package dev.sluice.client;

/** The result or failure of one operation in a batch. */
public sealed interface Outcome<T> {
    /** The operation succeeded. */
    record Done<T>(T result) implements Outcome<T> {}

    /** The operation failed. Other operations in the batch may have succeeded. */
    record Failed<T>(ClientException why) implements Outcome<T> {}

    /** Returns the result, or throws the operation's {@link ClientException}. */
    default T resultOrThrow() {
        if (this instanceof Done<T> done) {
            return done.result();
        }
        throw ((Failed<T>) this).why();
    }
}

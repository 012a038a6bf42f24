package dev.sluice.shell;

/** Thrown when a command cannot be executed as given. The message tells the user what to do. */
final class ShellFailure extends RuntimeException {
    ShellFailure(String message) {
        super(message);
    }
}

package dev.sluice.redis.command;

/** Refuses a command. The message is the error reply, and starts with its code. */
public final class CommandException extends RuntimeException {
    public CommandException(String reply) {
        super(reply, null, false, false);
    }

    static CommandException syntax() {
        return new CommandException("ERR syntax error");
    }

    static CommandException arity(String command) {
        return new CommandException("ERR wrong number of arguments for '" + command + "' command");
    }
}

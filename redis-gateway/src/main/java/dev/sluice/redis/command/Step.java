package dev.sluice.redis.command;

/** An accepted command. It may be planned more than once, so planning must not change any state. */
@FunctionalInterface
public interface Step {
    /** Registers the reads that the reply needs. Throws {@link CommandException} for invalid arguments. */
    Reply plan(Reads reads);

    /** A step that replies with an error. */
    static Step failing(String error) {
        return reads -> {
            throw new CommandException(error);
        };
    }
}

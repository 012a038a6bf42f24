package dev.sluice.redis.command;

import java.util.Arrays;
import java.util.List;

/** What statistics and the slow log may know of a command. It has no values, fields or passwords. */
public final class Call {
    static final int KEYS_MAX = 8;

    final String name;

    /** The first keys; for {@code EXEC}, those of its transaction. */
    final List<byte[]> keys;

    final int otherArguments;

    /** Other commands are late only because of those before them in a pipeline. */
    final boolean usesCluster;

    Call(String name, List<byte[]> keys, int otherArguments, boolean usesCluster) {
        this.name = name;
        this.keys = keys;
        this.otherArguments = otherArguments;
        this.usesCluster = usesCluster;
    }

    static Call of(Commands.Command command, Arguments args, boolean isQueued) {
        byte[][] keys = new byte[Math.min(KEYS_MAX, command.keyCount(args))][];
        Arrays.setAll(keys, index -> command.key(args, index));
        boolean hasRows = command.kind() == Commands.Kind.READ || command.kind() == Commands.Kind.WRITE;
        return new Call(command.name(), Arrays.asList(keys), args.size() - 1 - keys.length, hasRows && !isQueued);
    }
}

package dev.sluice.meta.leader;

import dev.sluice.meta.state.MetaRecord;
import java.util.List;

/**
 * The result of a command: its reply and its journal records.
 *
 * @param records must be committed before the reply is sent; empty if nothing changes
 */
public record Decision<R>(R reply, List<MetaRecord> records) {
    public Decision {
        records = List.copyOf(records);
    }

    /** Changes nothing. */
    public static <R> Decision<R> reply(R reply) {
        return new Decision<>(reply, List.of());
    }

    public static <R> Decision<R> record(R reply, MetaRecord... records) {
        return new Decision<>(reply, List.of(records));
    }
}

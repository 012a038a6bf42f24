package dev.sluice.redis.command;

import dev.sluice.common.rpc.EntityOperations;
import dev.sluice.wire.data.EntityOperationType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A command or a transaction that writes. Its writes run once, before the step joins a batch; planning it again only repeats its reply. */
public final class WriteStep implements Step {
    /** The memory of an operation besides its arguments. */
    private static final int OPERATION_BYTES = 300;

    /** The servers' default limit of a write, less the request's envelope. */
    private static final int KEY_BYTES_MAX = (1 << 20) - 256;

    private final List<Operation> operations;
    private final List<KeyWrite> writes;
    private final Step reply;
    private boolean isStarted;

    WriteStep(List<Operation> operations, Step reply) {
        this.operations = operations;
        this.reply = reply;
        writes = operations.size() == 1 ? List.of(new KeyWrite(operations)) : byKey(operations);
    }

    private static List<KeyWrite> byKey(List<Operation> operations) {
        Map<Keyspace.Key, List<Operation>> byKey = new LinkedHashMap<>();
        operations.forEach(each ->
                byKey.computeIfAbsent(each.key, any -> new ArrayList<>(1)).add(each));
        return byKey.values().stream().map(KeyWrite::new).toList();
    }

    /** A server would refuse only the oversized key, after the others have changed. Returns the error without its code, or null. */
    @Nullable
    String findOversizedKey() {
        for (KeyWrite write : writes) {
            if (writes.size() > 1 && EntityOperations.bytesOf(write.requests()) > KEY_BYTES_MAX) {
                return "the writes to hash key '"
                        + Arguments.printed(write.key().hashKey())
                        + "' exceed 1 MiB, so nothing was written: split them";
            }
        }
        return null;
    }

    List<Operation> operations() {
        return operations;
    }

    public long extraBytes() {
        return (long) OPERATION_BYTES * operations.size();
    }

    /** Whether its results may be large. */
    public boolean returnsRows() {
        for (Operation each : operations) {
            if (each.request.getType() == EntityOperationType.READ
                    || EntityOperations.has(each.request, EntityOperations.RETURNS_VALUES)) {
                return true;
            }
        }
        return false;
    }

    /** Whether a resend would do harm. */
    public boolean isUnrepeatable() {
        for (KeyWrite each : writes) {
            if (each.isUnrepeatable()) {
                return true;
            }
        }
        return false;
    }

    public boolean isStarted() {
        return isStarted;
    }

    /** Hands out the writes. */
    public List<KeyWrite> start() {
        isStarted = true;
        return writes;
    }

    public boolean hasFailed() {
        for (Operation each : operations) {
            if (each.error() != null) {
                return true;
            }
        }
        return false;
    }

    @Override
    public Reply plan(Reads reads) {
        return reply.plan(reads);
    }
}

package dev.sluice.redis.command;

import dev.sluice.client.Table;
import dev.sluice.common.rpc.EntityOperations;
import dev.sluice.wire.data.EntityOperation;
import dev.sluice.wire.data.EntityOperationResult;
import dev.sluice.wire.data.EntityOperationType;
import java.util.ArrayList;
import java.util.List;

/** All operations of a command or a transaction on one key. They are applied atomically. */
public final class KeyWrite {
    private final List<Operation> operations;
    private final List<EntityOperation> requests;

    KeyWrite(List<Operation> operations) {
        this.operations = operations;
        requests = new ArrayList<>(operations.size());
        operations.forEach(each -> requests.add(each.request));
    }

    Keyspace.Key key() {
        return operations.get(0).key;
    }

    public Table table() {
        return key().table();
    }

    public List<EntityOperation> requests() {
        return requests;
    }

    /** Whether a second run would count twice, fail on the first run's value, or return that value instead of the original. */
    boolean isUnrepeatable() {
        boolean hasRead = false;
        for (EntityOperation each : requests) {
            boolean usesOldValue =
                    EntityOperations.has(each, EntityOperations.IF_ABSENT | EntityOperations.RETURNS_VALUES);
            boolean isUnrepeatable = switch (each.getType()) {
                case INCREMENT, INCREMENT_FLOAT -> true;
                // The second argument is the operand of IFEQ.
                case SET_STRING -> hasRead || usesOldValue || each.getArgumentsSize() == 2;
                case SET_FIELDS -> hasRead || usesOldValue;
                case REMOVE_FIELDS, DELETE -> hasRead;
                case EXPIRE, PERSIST, READ -> false;
            };
            if (isUnrepeatable) {
                return true;
            }
            hasRead |= each.getType() == EntityOperationType.READ;
        }
        return false;
    }

    public void complete(List<EntityOperationResult> results) {
        for (int i = 0; i < results.size(); i++) {
            operations.get(i).complete(results.get(i));
        }
    }

    public void fail(String error) {
        operations.forEach(each -> each.fail(error));
    }
}

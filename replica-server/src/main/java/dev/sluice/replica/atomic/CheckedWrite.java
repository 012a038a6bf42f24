package dev.sluice.replica.atomic;

import dev.sluice.replica.mutation.Change.RowChange;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Implements check_and_set and check_and_mutate: writes rows if a condition on one row holds. */
public final class CheckedWrite implements AtomicWrite {
    private final byte[] checkKey;
    private final Check check;
    private final List<Then> then;
    private final TableValueCodec values;
    private final @Nullable IntPredicate reserveFound;
    private Outcome outcome = Outcome.INVALID;
    private byte @Nullable [] found;

    /**
     * Creates a conditional write.
     *
     * @param checkKey stored key of the checked row
     * @param then written in this order, atomically
     * @param reserveFound null if the client does not want the checked value back. Otherwise it reserves memory for a value of that length,
     *     and nothing is written if it fails
     */
    public CheckedWrite(
            byte[] checkKey,
            Check check,
            List<Then> then,
            TableValueCodec values,
            @Nullable IntPredicate reserveFound) {
        this.reserveFound = reserveFound;
        this.checkKey = checkKey;
        this.check = check;
        this.then = List.copyOf(then);
        this.values = values;
    }

    /**
     * One row to write.
     *
     * @param key stored key
     * @param value the user's data; null: the row is removed
     * @param expireTsSeconds as for a put
     */
    @SuppressWarnings("ArrayRecordComponent") // bytes as they came from the client
    public record Then(byte[] key, byte @Nullable [] value, int expireTsSeconds) {}

    @Override
    public long bytes() {
        long bytes = 0;
        for (Then each : then) {
            byte[] value = each.value();
            bytes += 64L + each.key().length + (value == null ? 0 : value.length);
        }
        return bytes;
    }

    @Override
    public List<RowChange> evaluate(RowReader rows, long wallMs) {
        byte[] stored = values.live(rows.get(checkKey), wallMs);
        byte[] checked = stored == null ? null : values.userData(stored);
        if (checked != null && reserveFound != null) {
            if (!reserveFound.test(checked.length)) {
                return List.of();
            }
            found = checked;
        }
        outcome = check.of(checked);
        if (outcome != Outcome.DONE) {
            return List.of();
        }
        return then.stream()
                .map(each -> {
                    byte[] value = each.value();
                    return new RowChange(
                            each.key(), value == null ? null : values.stored(each.expireTsSeconds(), value, wallMs));
                })
                .toList();
    }

    /** The outcome, valid after evaluation. */
    public Outcome outcome() {
        return outcome;
    }

    /** After evaluation: the user data of the checked row, or null if it is absent or was not requested. */
    public byte @Nullable [] found() {
        return found;
    }
}

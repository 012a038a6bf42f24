package dev.sluice.replica.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.data.ValueFormat;
import dev.sluice.replica.atomic.CheckedWrite.Then;
import dev.sluice.wire.data.CasCheckType;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A checked write keeps the checked value only if the reply needs it and has memory for it. */
class CheckedWriteTest {
    private static final byte[] KEY = {0, 1, 'k'};
    private static final TableValueCodec VALUES = new TableValueCodec(ValueFormat.V1, 0);
    private static final RowReader ROWS = key -> VALUES.stored(0, new byte[100], 0);

    @Test
    void theCheckedValueIsNotKeptUnlessTheClientWantsIt() {
        CheckedWrite write = write(null);

        assertThat(write.evaluate(ROWS, 0)).hasSize(1);
        assertThat(write.found()).isNull();
    }

    @Test
    void nothingIsWrittenIfThereIsNoMemoryToReturnTheCheckedValue() {
        CheckedWrite write = write(length -> length < 100);

        assertThat(write.evaluate(ROWS, 0)).isEmpty();
        assertThat(write.found()).isNull();
    }

    private static CheckedWrite write(@Nullable IntPredicate reserveFound) {
        Check exists = new Check(CasCheckType.CT_VALUE_EXIST, new byte[0]);
        return new CheckedWrite(KEY, exists, List.of(new Then(KEY, new byte[1], 0)), VALUES, reserveFound);
    }
}

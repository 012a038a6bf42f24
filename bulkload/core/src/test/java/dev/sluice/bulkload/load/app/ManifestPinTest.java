package dev.sluice.bulkload.load.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ManifestPinTest {
    /** Release 0.6.0 refuses a journal record with an unknown field. */
    @Test
    void theLackOfASchemaIsStoredFromFormat11() {
        TableSize table = TableSize.counted(3, List.of("city"));
        ManifestPin pin = new ManifestPin("d", 1, 600, true, 5L, table.withSchemaless(true));

        assertThat(pin.inFormat(10)).isEqualTo(pin.withTable(table));
        assertThat(pin.inFormat(11)).isEqualTo(pin);
    }
}

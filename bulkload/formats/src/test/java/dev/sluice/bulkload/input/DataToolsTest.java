package dev.sluice.bulkload.input;

import static dev.sluice.bulkload.input.Inputs.read;
import static dev.sluice.bulkload.input.Inputs.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Text and other files as pandas, DuckDB and the AWS CLI write them. */
class DataToolsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "0 days 00:20:00, 1200",
        "2 days, 172800",
        "1 day 01:02:03.000000, 90123",
        "100:00:00, 360000",
        "P0DT0H20M0S, 1200",
        "PT1200S, 1200"
    })
    void aTtlMayBeADuration(String text, long seconds) throws Exception {
        assertThat(read(write(directory, "a.csv", "hash_key,value,ttl\na,1," + text + "\n")))
                .containsExactly("a||1|" + seconds);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "20:00",
                "00:00:00.5",
                "00:61:00",
                "1 month",
                "P1M",
                "-1 days +23:00:00",
                "999999999999999999 days"
            })
    void ambiguousAndFractionalDurationsAreRefused(String text) throws Exception {
        assertThat(read(write(directory, "a.csv", "hash_key,value,ttl\na,1,5\nb,1," + text + "\n")))
                .last()
                .asString()
                .contains("expected an integer number of seconds");
    }

    @Test
    void wrappedRowsAndOtherFormatsHaveARemedy() {
        assertThatThrownBy(() -> read(write(directory, "a.json", "{\"Items\":[{\"hash_key\":1}],\"Count\":1}")))
                .hasMessageContaining("--records=Items");
        String longMetadata = "{\"meta\":{\"columns\":[{},{\"a\":\"" + "x".repeat(300_000) + "\"}]},\"data\":[[1]]}";
        assertThatThrownBy(() -> read(write(directory, "a.json", longMetadata))).hasMessageNotContaining("--records");
        assertThatThrownBy(() -> read(write(directory, "a.json", "{\"columns\":[\"hash_key\"],\"data\":[[1]]}")))
                .hasMessageContaining("orient=\"records\"");
        assertThatThrownBy(() -> read(write(directory, "a.feather", "ARROW1\0\0rest")))
                .hasMessageContaining("Feather file: convert it to Parquet");
        assertThatThrownBy(() -> read(write(directory, "a.avro", "Obj\1\2\26avro.schema")))
                .hasMessageContaining("Avro file: convert it to Parquet");
    }
}

package dev.sluice.bulkload.input.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonLayoutTest {
    /** {@code /} is a line end. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{'a':1}/{'a':2}        | true",
                "//  {'a':[{},2]}  /    | true",
                "{'a':'}{'}/            | true",
                "{'a':'\\'}{'}/         | true",
                "[{'a':1},/{'a':2}]     | false",
                "[]                     | false",
                "{/'a':1}               | false",
                "{'a':1,/'b':2}         | false",
                "{'a':1/,'b':2}         | false",
                "{'a':/1}               | false",
                "{'a':[/1]}             | false",
                "{'a':[1,/2]}           | false",
                "{'a':1/}               | false",
                "{'a':1}{'a':2}         | false",
                "{'a':1},/{'a':2}       | false",
                "{'a':NaN,}/{'a':2}     | true",
                "{'a':1/{'a':2}         | true",
                "{'a':1,/{'a':2}        | true",
                "{'a':'x/{'a':2}        | true",
                "{'a':'x                | true",
                "no JSON                | true",
                "''                     | true",
            })
    void detectsWhetherEachLineIsAValue(String text, boolean hasLines) {
        byte[] head = text.replace('\'', '"').replace('/', '\n').getBytes(UTF_8);
        assertThat(JsonLayout.hasLines(head)).isEqualTo(hasLines);
    }
}

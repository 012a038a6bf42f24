package dev.sluice.bulkload.input;

import static dev.sluice.bulkload.input.Inputs.read;
import static dev.sluice.bulkload.input.Inputs.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.ReadOptions;
import dev.sluice.bulkload.build.RowFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JsonRowsTest {
    @TempDir
    Path directory;

    private List<String> json(String content, Columns columns) throws IOException {
        return read(write(directory, "a.jsonl", content.replace('\'', '"')), columns);
    }

    @Test
    void pathsSelectNestedFieldsAndExactNamesWin() throws Exception {
        String rows = """
                {'Item':{'pk':{'S':'a'},'v':{'N':'1'}}}
                {'Item':{'pk':{'S':'nested'},'v':2},'Item.pk.S':'b'}
                {'Item':{'pk.S':'c','v':3},'Item.pk':{'N':1}}
                {'item':{'PK':{'s':'d'},'v':4}}
                {'Item':{'pk':{'S':'e'},'v':5},'item.pk.s':'lenient'}
                {'Item':{'pk':null,'v':6}}
                {'Item':{'pk':['S'],'v':7}}
                """;

        assertThat(json(rows, Columns.chosen("Item.pk.S", null, "Item.v", null)))
                .containsExactly(
                        "a||{\"N\":\"1\"}|0",
                        "b||2|0",
                        "c||3|0",
                        "line 4: has no Item.pk.S",
                        "e||5|0",
                        "line 6: has no Item.pk.S",
                        "line 7: has no Item.pk.S");
    }

    @Test
    void numbersStayAsWrittenAtEveryDepth() throws Exception {
        for (String number :
                List.of("0.00000001", "-0", "-0.0", "1e400", "1.10E+2", "1e9999999999", "9".repeat(5000))) {
            assertThat(json(
                            "{'hash_key':N,'x':[{}],'value':{'a': [N, 'é😀\\n']}}".replace("N", number),
                            Columns.DEFAULTS))
                    .containsExactly(number + "||{\"a\":[" + number + ",\"é😀\\n\"]}|0");
        }
    }

    @Test
    void keysMustBeScalars() throws Exception {
        String rows = """
                {'hash_key':{'0':1},'value':1}
                {'hash_key':'a','sort_key':[1],'value':1}
                {'hash_key':null,'sort_key':'s','value':1}
                {'hash_key':'a','sort_key':null,'value':1}
                """;

        assertThat(json(rows, Columns.DEFAULTS))
                .satisfiesExactly(
                        row -> assertThat(row).contains("hash_key is an object", "--hash-key=hash_key.<field>"),
                        row -> assertThat(row).contains("sort_key is an array"),
                        row -> assertThat(row).isEqualTo("line 3: has no hash_key"),
                        row -> assertThat(row).isEqualTo("a||1|0"));
    }

    @Test
    void aSelectedFieldMustOccurInSomeRowOfSomeFile() throws Exception {
        Path file = write(directory, "a.json", "{\"hash_key\":\"a\",\"value\":1}");
        for (Columns columns : List.of(
                Columns.chosen(null, "day", null, null),
                Columns.chosen(null, null, "day", null),
                Columns.chosen(null, null, null, "day"),
                Columns.DEFAULTS.withExpireAt("day"))) {
            assertThatThrownBy(() -> read(file, columns))
                    .hasMessageContaining("no record has a field day: line 1 has [hash_key, value]");
            assertThatThrownBy(() -> RowFormatTest.read(
                            RowReaders.open(RowFormat.JSON_LINES, file, new ReadOptions(columns, true))))
                    .hasMessageContaining("no record has a field day");
        }

        write(directory, "b.json", "{\"hash_key\":\"b\",\"value\":2,\"day\":3}");
        assertThat(read(directory, Columns.chosen(null, "day", null, null))).containsExactly("a||1|0", "b|3|2|0");
    }

    @Test
    void aRepeatedNameIsBadOnlyWhereItSelects() throws Exception {
        String rows = """
                {'a':{'k':'ok','value':1,'value':2},'value':{'t':1,'t':2},'x':1,'x':{'k':1,'k':2}}
                {'a':{'k':1,'k':2},'value':1}
                {'a':{'k':1},'a':{},'value':1}
                {'a':{'k':1},'value':1,'value':2}
                {'a':{'k':1},'value':1,'sluice_encoding':null,'sluice_encoding':'value=base64'}
                """;
        assertThat(json(rows, Columns.chosen("a.k", null, null, null)))
                .containsExactly(
                        "ok||{\"t\":1,\"t\":2}|0",
                        "line 2: has the field k more than once",
                        "line 3: has the field a more than once",
                        "line 4: has the field value more than once",
                        "line 5: has the field sluice_encoding more than once");
        String row = "{'hash_key':1,'x':1,'x':2,'y':3}";
        assertThatThrownBy(() -> json(row, Columns.DEFAULTS.withFields("*")))
                .hasMessageContaining("line 1: has the field x more than once");
        assertThat(json(row, Columns.DEFAULTS.withFields("y")))
                .singleElement()
                .asString()
                .startsWith("1||");
    }
}

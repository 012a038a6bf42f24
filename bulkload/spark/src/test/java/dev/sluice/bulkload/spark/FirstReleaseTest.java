package dev.sluice.bulkload.spark;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.apache.spark.sql.sources.CreatableRelationProvider;
import org.apache.spark.sql.sources.DataSourceRegister;
import org.apache.spark.sql.sources.RelationProvider;
import org.junit.jupiter.api.Test;

/** Checks that the names used by jobs written for the first release still resolve. */
final class FirstReleaseTest {
    @Test
    void theSourceHasItsNames() throws Exception {
        Object source = Class.forName("dev.sluice.bulkload.spark.SluiceSource")
                .getConstructor()
                .newInstance();
        assertThat(source).isInstanceOf(CreatableRelationProvider.class).isInstanceOf(RelationProvider.class);
        assertThat(((DataSourceRegister) source).shortName()).isEqualTo("sluice");
    }

    @Test
    void everyOptionIsTakenWithItsOldValues() {
        Map<String, String> named = Map.ofEntries(
                Map.entry("path", "/r/c/orders"),
                Map.entry("partitions", "64"),
                Map.entry("hashKey", "id"),
                Map.entry("sortKey", "day"),
                Map.entry("value", "v"),
                Map.entry("ttl", "seconds"),
                Map.entry("app", "orders"),
                Map.entry("appId", "3"),
                Map.entry("fileSize", "1000000"),
                Map.entry("compression", "zstd"),
                Map.entry("tempDir", "/tmp"),
                Map.entry("signKey", "key.pem"),
                Map.entry("fs.s3a.endpoint", "http://127.0.0.1"));
        Map<String, String> asSparkHandsThemOver = new HashMap<>();
        named.forEach((name, value) -> asSparkHandsThemOver.put(name.toLowerCase(Locale.ROOT), value));
        Map<String, String> options = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        options.putAll(asSparkHandsThemOver);

        WriteOptions parsed = WriteOptions.parse(options, "another");

        assertThat(parsed.partitions()).isEqualTo(64);
        assertThat(parsed.app()).isEqualTo("orders");
        assertThat(parsed.appId()).isEqualTo(3);
        assertThat(parsed.fileBytes()).isEqualTo(1_000_000);
        assertThat(parsed.compression()).hasToString("ZSTD");
        assertThat(WriteOptions.path(options)).isEqualTo("/r/c/orders");
    }
}

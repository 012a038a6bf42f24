package dev.sluice.integration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.client.EntityQuery;
import dev.sluice.client.Table;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks a table whose hash keys have at most one row, with every kind of batch query. */
public final class BatchReads {
    private static final byte[] UNUSED = "unused".getBytes(UTF_8);

    private BatchReads() {}

    /** Compares each hash key with {@code valueOf}, which returns null for one that has no row. */
    public static void assertRows(
            Table table, byte[] sortKey, Collection<String> hashKeys, Function<String, @Nullable String> valueOf) {
        List<EntityQuery> queries = new ArrayList<>();
        List<List<String>> expected = new ArrayList<>();
        for (String key : hashKeys) {
            byte[] hashKey = key.getBytes(UTF_8);
            for (EntityQuery query : List.of(
                    EntityQuery.all(hashKey),
                    EntityQuery.of(hashKey, sortKey),
                    EntityQuery.of(hashKey, List.of(UNUSED, sortKey, new byte[] {-1})))) {
                queries.add(query);
                expected.add(Stream.ofNullable(valueOf.apply(key)).toList());
            }
        }
        assertThat(table.getEntities(queries).join())
                .as("batch read of %s", table.name())
                .map(entity -> entity.cells().stream()
                        .map(cell -> new String(cell.value(), UTF_8))
                        .toList())
                .isEqualTo(expected);
    }
}

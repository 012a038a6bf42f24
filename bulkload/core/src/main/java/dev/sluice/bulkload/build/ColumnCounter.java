package dev.sluice.bulkload.build;

import dev.sluice.bulkload.fileset.TableFacts;
import dev.sluice.common.Internal;
import dev.sluice.common.data.StoredKey;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Counts the fields of a table by name, for the first {@link TableFacts#NAMES_MAX} names in order. */
@Internal
public final class ColumnCounter {
    private final NavigableMap<String, long[]> countsByName = new TreeMap<>();
    /** Most records have the same name at the same position, which then need not be decoded. */
    private final byte[][] nameAt = new byte[TableFacts.NAMES_MAX][];

    private final long[][] countAt = new long[nameAt.length][];

    void add(EntityFields field, int position) {
        int slot = position % nameAt.length;
        if (nameAt[slot] == null || !field.hasName(nameAt[slot])) {
            nameAt[slot] = field.name();
            countAt[slot] = countOf(nameAt[slot]);
        }
        countAt[slot][0]++;
    }

    void add(byte[] name, long count) {
        countOf(name)[0] += count;
    }

    /** Counts a row, whose sort key is the name. */
    public void addRow(byte[] storedKey) {
        countOf(StoredKey.sortKey(storedKey))[0]++;
    }

    /** A name that was dropped sorts after all kept names, and is dropped again each time. The kept counts are therefore exact. */
    private long[] countOf(byte[] bytes) {
        String name = new String(bytes, StandardCharsets.UTF_8);
        long[] count =
                TableFacts.isRecordable(name) ? countsByName.computeIfAbsent(name, any -> new long[1]) : new long[1];
        if (countsByName.size() > TableFacts.NAMES_MAX) {
            countsByName.pollLastEntry();
        }
        return count;
    }

    List<String> names() {
        return List.copyOf(countsByName.keySet());
    }

    /** The counts, with 0 for each of the given columns that has none. */
    public Map<String, Long> counts(Collection<String> columns) {
        Map<String, Long> counts = new HashMap<>();
        columns.forEach(name -> counts.put(name, 0L));
        countsByName.forEach((name, count) -> counts.put(name, count[0]));
        return counts;
    }
}

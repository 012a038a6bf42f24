package dev.sluice.integration.soak;

import dev.sluice.integration.soak.ModeledApp.Value;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The table that the nightly job exports. Its size is constant, and about 2 % of its rows change each day. */
final class Upstream {
    private static final int ROWS = 1000;
    private static final int NEW_ROWS_PER_DAY = 5;
    private static final int UPDATES_PER_DAY = 10;

    private final SteppedClock clock;
    private final Random random;
    private final NavigableMap<String, Value> rows = new TreeMap<>();

    record Changes(Map<String, Value> puts, Set<String> deletes) {}

    Upstream(SteppedClock clock, Random random) {
        this.clock = clock;
        this.random = random;
        for (int i = 0; i < ROWS; i++) {
            rows.put(key(i), value(random));
        }
    }

    Map<String, Value> rows() {
        return new TreeMap<>(rows);
    }

    /** Call once a day. Adds new rows, deletes the oldest, and updates others. */
    Changes advance() {
        int first = clock.day() * NEW_ROWS_PER_DAY;
        Changes changes = new Changes(new TreeMap<>(), new TreeSet<>());
        for (int i = first; i < first + NEW_ROWS_PER_DAY; i++) {
            changes.deletes().add(key(i));
            changes.puts().put(key(i + ROWS), value(random));
        }
        for (int i = 0; i < UPDATES_PER_DAY; i++) {
            changes.puts().put(key(first + NEW_ROWS_PER_DAY + random.nextInt(ROWS)), value(random));
        }
        rows.keySet().removeAll(changes.deletes());
        rows.putAll(changes.puts());
        return changes;
    }

    /** Changes by a client. Most hit rows that the exports of the days around today add or delete. */
    Changes clientChanges(Random choices) {
        Changes changes = new Changes(new TreeMap<>(), new TreeSet<>());
        for (int i = 0; i < 9; i++) {
            int near = i % 3 == 0 ? 0 : i % 3 == 1 ? ROWS : choices.nextInt(ROWS);
            String key = key(near + (clock.day() - 1) * NEW_ROWS_PER_DAY + choices.nextInt(3 * NEW_ROWS_PER_DAY));
            if (choices.nextInt(3) == 0) {
                changes.deletes().add(key);
            } else {
                changes.puts().put(key, value(choices));
            }
        }
        changes.deletes().removeAll(changes.puts().keySet());
        return changes;
    }

    private static String key(int number) {
        return String.format(Locale.ROOT, "key%05d", number);
    }

    private Value value(Random choices) {
        String text = choices.ints(100, 'a', 'z')
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        return new Value(text, choices.nextInt(10) == 0 ? clock.day() + choices.nextInt(7) : Value.FOREVER);
    }
}

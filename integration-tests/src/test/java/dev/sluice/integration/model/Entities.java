package dev.sluice.integration.model;

import dev.sluice.integration.ReadComparison;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Divides an app's entities among the moments of one operation, so that a later write does not conceal the loss of an earlier one. At each
 * moment, every kind of write meets every kind of record in the set. The next operation gets another division.
 */
final class Entities {
    static final List<String> FIELDS = List.of(SequenceCluster.FIELD, "x");

    /** When clients write an entity. */
    enum Moment {
        BEFORE_EXPORT(4),
        SINCE_EXPORT(4),
        AT_STOP(4),
        AFTER_EVENT(4),
        /** At each of the moments above. */
        ALWAYS(1),
        /** While the operation keeps the write waiting. */
        BLOCKED(1),
        /** The same, by a client that disconnects. */
        ABANDONED(1),
        DURING_PUBLISH(1),
        /** With a TTL that ends during the stop, by clients or by the set. */
        EXPIRING(3);

        private final int entitiesPerRecord;

        Moment(int entitiesPerRecord) {
            this.entitiesPerRecord = entitiesPerRecord;
        }
    }

    /** What the set has for an entity. */
    enum Loaded {
        VALUE,
        NULL,
        DELETE,
        NOTHING
    }

    /** @param variant tells apart the entities that have the same moment and record */
    record Entity(String id, Loaded loaded, int variant) {}

    private final Map<Moment, List<Entity>> byMoment = new EnumMap<>(Moment.class);

    Entities(Random random, Operation operation) {
        // A backfill adds nothing to the entities that earlier operations have written or deleted.
        int newPercent = operation == Operation.BEHIND ? 75 : 10;
        List<String> ids = new ArrayList<>(ids());
        Collections.shuffle(ids, random);
        for (Moment moment : Moment.values()) {
            List<Entity> entities = new ArrayList<>();
            for (int variant = 0; variant < moment.entitiesPerRecord; variant++) {
                for (Loaded loaded : Loaded.values()) {
                    String known = ids.remove(ids.size() - 1);
                    String id = random.nextInt(100) < newPercent ? known + "-" + random.nextInt(1_000_000) : known;
                    entities.add(new Entity(id, loaded, variant));
                }
            }
            byMoment.put(moment, entities);
        }
    }

    /** The ids that most operations share. */
    static List<String> ids() {
        int count = 0;
        for (Moment moment : Moment.values()) {
            count += moment.entitiesPerRecord * Loaded.values().length;
        }
        return IntStream.range(0, count).mapToObj(index -> "k" + index).toList();
    }

    List<Entity> at(Moment moment) {
        return Objects.requireNonNull(byMoment.get(moment));
    }

    /** The key of a field in the {@link AppModel}. */
    static String keyOf(String id, String field) {
        return field.equals(SequenceCluster.FIELD) ? id : ReadComparison.keyOf(id, field);
    }

    static Set<String> keysOf(String id) {
        return Set.of(keyOf(id, FIELDS.get(0)), keyOf(id, FIELDS.get(1)));
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        byMoment.forEach((moment, entities) -> {
            text.append("\n    ").append(moment).append(':');
            entities.forEach(
                    each -> text.append(' ').append(each.id()).append('/').append(each.loaded()));
        });
        return text.toString();
    }
}

package dev.sluice.dist.demo;

import dev.sluice.bulkload.build.BadRowException;
import dev.sluice.bulkload.build.EntityFields;
import dev.sluice.bulkload.build.Row;
import dev.sluice.bulkload.build.RowSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The rows that an input of entities stores: the fields of each entity's last record that are not null. */
final class StoredFields implements RowSource {
    private final RowSource entities;

    /** For each hash key, the number of its records that are still to come. Empty if the input has no duplicates. */
    private final Map<ByteBuffer, Long> recordsLeft = new HashMap<>();

    private final EntityFields fields = new EntityFields();
    private byte[] hashKey = {};

    StoredFields(DemoInput input, boolean hasDuplicates) throws IOException {
        if (hasDuplicates) {
            try (RowSource all = input.open()) {
                for (Row row = Demo.nextGood(all); row != null; row = Demo.nextGood(all)) {
                    recordsLeft.merge(ByteBuffer.wrap(row.hashKey()), 1L, Long::sum);
                }
            }
        }
        this.entities = input.open();
    }

    @Override
    public @Nullable Row next() throws IOException, BadRowException {
        while (true) {
            while (fields.next()) {
                byte[] value = fields.value();
                if (value != null) {
                    return new Row(hashKey, fields.name(), value, 0);
                }
            }
            Row entity = entities.next();
            if (entity == null) {
                return null;
            }
            hashKey = entity.hashKey();
            if (recordsLeft.computeIfPresent(ByteBuffer.wrap(hashKey), (key, left) -> left == 1 ? null : left - 1)
                    == null) {
                fields.open(entity.value(), 0, entity.value().length);
            }
        }
    }

    @Override
    public long line() {
        return entities.line();
    }

    @Override
    public void close() throws IOException {
        entities.close();
    }
}

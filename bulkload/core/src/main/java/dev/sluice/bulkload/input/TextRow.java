package dev.sluice.bulkload.input;

import dev.sluice.bulkload.build.BadRowException;
import dev.sluice.bulkload.build.Row;

/** Converts the fields of an input record to a row. */
final class TextRow {
    private TextRow() {}

    static Row of(long line, byte[] hashKey, byte[] sortKey, byte[] value, String ttl) throws BadRowException {
        if (hashKey.length == 0 && sortKey.length == 0) {
            throw new BadRowException(line, "has no key");
        }
        return new Row(hashKey, sortKey, value, Ttl.parse(line, ttl));
    }
}

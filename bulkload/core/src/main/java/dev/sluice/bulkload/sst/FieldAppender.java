package dev.sluice.bulkload.sst;

import dev.sluice.bulkload.rows.FieldRun;
import dev.sluice.bulkload.table.TableWriter;
import dev.sluice.common.Internal;

/** Gives the builder the fast path of {@link SstWriter}, which is not part of the public API. */
@Internal
public final class FieldAppender {
    private FieldAppender() {}

    /** See {@link TableWriter#addFields}. */
    public static int append(SstWriter writer, FieldRun fields) {
        return writer.addFields(fields);
    }
}

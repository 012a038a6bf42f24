package dev.sluice.bulkload.input;

import dev.sluice.bulkload.build.ReadOptions;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.bulkload.input.lake.LakeSnapshot;
import dev.sluice.common.Internal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Opens lake tables as sources of rows. Unlike {@link RowReaders}, it is not public API. */
@Internal
public final class LakeRows {
    private LakeRows() {}

    /** Reads a snapshot of the named lake table. The result counts as a source of {@link RowReaders#openAll}. */
    public static RowSource openTable(Path name, LakeSnapshot snapshot, ReadOptions options, boolean mayBeEmpty)
            throws IOException {
        return new InputFiles(name, snapshot, options, mayBeEmpty);
    }

    /** Present for a source of {@link #openTable}. */
    public static Optional<LakeSnapshot> snapshotOf(RowSource rows) {
        return ((InputFiles) rows).snapshot();
    }

    /** Returns the Parquet reader, or throws an error that names the file which needs it. */
    public static ParquetInput.Provider parquetPlugin(Path file) throws IOException {
        return ParquetRows.plugin(file);
    }
}

package dev.sluice.replica.engine.testing;

import dev.sluice.replica.mutation.Change.RowChange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Reads the rows of a staged file in key order, because the in-memory engine cannot parse SST files. */
@FunctionalInterface
public interface StagedRows {
    List<RowChange> read(Path stagedFile) throws IOException;
}

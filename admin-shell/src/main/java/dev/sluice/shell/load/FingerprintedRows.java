package dev.sluice.shell.load;

import dev.sluice.bulkload.build.BadRowException;
import dev.sluice.bulkload.build.Row;
import dev.sluice.bulkload.build.RowSource;
import dev.sluice.bulkload.work.StopSignal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Adds each row to a fingerprint, for an input that can be read only once. */
record FingerprintedRows(RowSource rows, Fingerprint fingerprint) implements RowSource {
    @Override
    public @Nullable Row next() throws IOException, BadRowException {
        Row row = rows.next();
        if (row != null) {
            fingerprint.add(row.hashKey());
            fingerprint.add(row.sortKey());
            fingerprint.add(row.value());
            fingerprint.add(row.isDelete() ? -1 : row.ttlSeconds());
            fingerprint.add(row.expireAtUnixSeconds());
        }
        return row;
    }

    @Override
    public Optional<Set<String>> fieldNames() {
        return rows.fieldNames();
    }

    @Override
    public boolean isOrdered() {
        return rows.isOrdered();
    }

    @Override
    public boolean isSchemaless() {
        return rows.isSchemaless();
    }

    @Override
    public long line() {
        return rows.line();
    }

    @Override
    public String inputName() {
        return rows.inputName();
    }

    @Override
    public byte[] lastText() {
        return rows.lastText();
    }

    @Override
    public void useStopSignal(StopSignal stop) {
        rows.useStopSignal(stop);
    }

    @Override
    public void useTemporaryDirectory(Path directory) {
        rows.useTemporaryDirectory(directory);
    }

    @Override
    public void requireUndamaged() throws IOException {
        rows.requireUndamaged();
    }

    @Override
    public long bytesRead() {
        return rows.bytesRead();
    }

    @Override
    public long bytesTotal() {
        return rows.bytesTotal();
    }
}

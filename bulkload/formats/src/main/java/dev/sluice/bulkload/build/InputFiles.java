package dev.sluice.bulkload.build;

import dev.sluice.bulkload.input.RowReaders;
import dev.sluice.bulkload.work.StopSignal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The rows of several files and directories.
 *
 * @deprecated use {@link RowReaders#openAll}
 */
@Deprecated
public final class InputFiles implements BlockSource {
    /** The path that denotes standard input. */
    public static final Path STANDARD_INPUT = RowReaders.STANDARD_INPUT;

    private final BlockSource delegate;

    public InputFiles(List<Path> files, Optional<RowFormat> format, ReadOptions options, boolean mayBeEmpty)
            throws IOException {
        this(files, format, options, mayBeEmpty, Optional.empty());
    }

    public InputFiles(
            List<Path> files,
            Optional<RowFormat> format,
            ReadOptions options,
            boolean mayBeEmpty,
            Optional<Path> output)
            throws IOException {
        delegate = (BlockSource) RowReaders.openAll(files, format, options, mayBeEmpty, output);
    }

    @Override
    public @Nullable Row next() throws IOException, BadRowException {
        return delegate.next();
    }

    @Override
    public @Nullable RowBlock nextBlock(BlockReading reading) throws IOException {
        return delegate.nextBlock(reading);
    }

    @Override
    public Optional<Set<String>> fieldNames() {
        return delegate.fieldNames();
    }

    @Override
    public boolean isSchemaless() {
        return delegate.isSchemaless();
    }

    @Override
    public long line() {
        return delegate.line();
    }

    @Override
    public String inputName() {
        return delegate.inputName();
    }

    @Override
    public byte[] lastText() {
        return delegate.lastText();
    }

    @Override
    public void useStopSignal(StopSignal stop) {
        delegate.useStopSignal(stop);
    }

    @Override
    public void useTemporaryDirectory(Path directory) {
        delegate.useTemporaryDirectory(directory);
    }

    @Override
    public void requireUndamaged() throws IOException {
        delegate.requireUndamaged();
    }

    @Override
    public Map<String, String> description() {
        return delegate.description();
    }

    @Override
    public List<String> warnings(long nowWallMs) {
        return delegate.warnings(nowWallMs);
    }

    @Override
    public long bytesRead() {
        return delegate.bytesRead();
    }

    @Override
    public long bytesTotal() {
        return delegate.bytesTotal();
    }

    @Override
    public void close() throws IOException {
        delegate.close();
    }
}

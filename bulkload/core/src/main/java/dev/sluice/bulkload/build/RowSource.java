package dev.sluice.bulkload.build;

import dev.sluice.bulkload.work.StopSignal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A sequential reader of input rows. Not thread-safe. */
public interface RowSource extends AutoCloseable {
    /** The next row, or null at the end. After a {@link BadRowException} it can be called again. */
    @Nullable
    Row next() throws IOException, BadRowException;

    /**
     * Present if the source was opened {@linkplain Columns#withFields with fields}: the names that a delete removes, which are complete
     * after the last row. The empty name removes the whole entity. The value of each row then holds all fields of a record, in a form that only a builder reads. A source that wraps
     * another must forward this method.
     */
    default Optional<Set<String>> fieldNames() {
        return Optional.empty();
    }

    /**
     * True if the records name their own fields, as in JSON, so that a column without values may not appear at all. Complete after the last
     * row. A wrapper must forward this method.
     */
    default boolean isSchemaless() {
        return false;
    }

    /** False if the order of the rows means nothing, so that no row of a duplicate key is the last. A wrapper must forward this method. */
    default boolean isOrdered() {
        return true;
    }

    /** The 1-based line on which the last row started. */
    long line();

    /** The name of the input that contained the last row; empty if there is only one input. */
    default String inputName() {
        return "";
    }

    /** The raw text of the last row, even if it was invalid; empty if the input is not a text format. */
    default byte[] lastText() {
        return new byte[0];
    }

    /** Sets the directory for temporary files, before the first row is read. The default is {@code java.io.tmpdir}. */
    default void useTemporaryDirectory(Path directory) {}

    /** Sets the signal that makes a read fail instead of waiting for more input, before the first row is read. */
    default void useStopSignal(StopSignal stop) {}

    /** Throws if a quick check finds the input corrupt, which would explain bad rows. The source cannot be read afterwards. */
    default void requireUndamaged() throws IOException {}

    /**
     * What was detected in the first input that has a row, as labels and values in display order: the format, compression, encoding,
     * delimiter and column mapping. Complete once {@link #next} has returned a row or thrown {@link BadRowException}.
     */
    default Map<String, String> description() {
        return Map.of();
    }

    /** Messages about rows read so far that are valid, but probably not what the user meant. */
    default List<String> warnings(long nowWallMs) {
        return List.of();
    }

    /** Bytes of the input read so far. */
    default long bytesRead() {
        return 0;
    }

    /** The total size of the input in bytes; 0 if unknown. */
    default long bytesTotal() {
        return 0;
    }

    @Override
    default void close() throws IOException {}
}

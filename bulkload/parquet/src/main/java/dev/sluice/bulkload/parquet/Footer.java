package dev.sluice.bulkload.parquet;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.sluice.bulkload.store.IncompleteInputException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.KeyValue;
import org.apache.parquet.format.RowGroup;

/**
 * The validated metadata at the end of a file.
 *
 * @param metadata the key-value pairs that the writer added
 */
record Footer(SchemaNode schema, List<RowGroup> rowGroups, long rowCount, Map<String, String> metadata, String writer) {
    static final String MAGIC = "PAR1";

    private static final String ENCRYPTED_MAGIC = "PARE";
    private static final int TAIL_BYTES = 8;
    private static final int BUFFER_BYTES = 64 * 1024;

    static Footer read(FileChannel file, long fileBytes) throws IOException {
        byte[] tail = new byte[TAIL_BYTES];
        if (fileBytes >= MAGIC.length() + TAIL_BYTES) {
            FileRange.read(file, fileBytes - TAIL_BYTES, tail, 0, TAIL_BYTES);
        }
        String magic = new String(tail, Integer.BYTES, MAGIC.length(), ISO_8859_1);
        if (magic.equals(ENCRYPTED_MAGIC)) {
            throw new IOException("is encrypted, which is not supported; write the file without encryption");
        }
        if (!magic.equals(MAGIC)) {
            byte[] start = new byte[(int) Math.min(fileBytes, MAGIC.length())];
            FileRange.read(file, 0, start, 0, start.length);
            String problem = "is not a Parquet file, or is truncated";
            throw MAGIC.startsWith(new String(start, ISO_8859_1))
                    ? new IncompleteInputException(problem)
                    : new IOException(problem);
        }
        int length = ByteBuffer.wrap(tail).order(ByteOrder.LITTLE_ENDIAN).getInt();
        long end = fileBytes - TAIL_BYTES;
        if (length <= 0 || length > end - MAGIC.length()) {
            throw new CorruptFileException("invalid footer length " + length);
        }
        return of(MetadataProtocol.footer(new FileRange(file, end - length, end, BUFFER_BYTES), length));
    }

    private static Footer of(FileMetaData parsed) throws IOException {
        SchemaNode schema = SchemaNode.root(parsed.getSchema());
        int leaves = schema.leafCount();
        long rows = 0;
        for (RowGroup group : parsed.getRow_groups()) {
            rows += group.getNum_rows();
            if (group.getNum_rows() < 0 || rows < 0 || group.getColumnsSize() != leaves) {
                throw new CorruptFileException("a row group does not match the schema");
            }
        }
        // Some writers leave the total at 0.
        if (parsed.getNum_rows() != 0 && parsed.getNum_rows() != rows) {
            throw new CorruptFileException(
                    "the footer declares " + parsed.getNum_rows() + " rows, but the row groups have " + rows);
        }
        Map<String, String> metadata = new HashMap<>();
        if (parsed.isSetKey_value_metadata()) {
            for (KeyValue pair : parsed.getKey_value_metadata()) {
                metadata.put(pair.getKey(), Objects.requireNonNullElse(pair.getValue(), ""));
            }
        }
        return new Footer(
                schema, parsed.getRow_groups(), rows, metadata, Objects.requireNonNullElse(parsed.getCreated_by(), ""));
    }
}

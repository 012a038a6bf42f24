package dev.sluice.bulkload.input.column;

import dev.sluice.bulkload.build.RowSource;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The first records of an input, read without a column mapping.
 *
 * @param columns the names by which options select the columns
 * @param scalars the columns, and paths into JSON objects, that can be keys
 * @param records the values by column or path, without nulls
 * @param recordsPath the JSON array in which the records were found, although no option names it; usually empty
 * @param recordsAdvice empty unless the records of a JSON document are not evident, or cannot be read
 * @param layoutAdvice empty unless the first lines of a text may not be what they are taken for
 */
public record InputSample(
        List<String> columns,
        List<String> scalars,
        List<Map<String, byte[]>> records,
        String recordsPath,
        String recordsAdvice,
        String layoutAdvice) {
    public static final int RECORDS_MAX = 10;

    public InputSample(
            List<String> columns,
            List<String> scalars,
            List<Map<String, byte[]>> records,
            String recordsPath,
            String recordsAdvice) {
        this(columns, scalars, records, recordsPath, recordsAdvice, "");
    }

    /** A reader that can look at its first records without consuming them. */
    public interface Source {
        InputSample sample() throws IOException;

        /** Reads a copy of the input's start, which may end within a record. */
        RowSource readStart(ReadContext context) throws IOException;
    }
}

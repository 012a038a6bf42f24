package dev.sluice.bulkload.input.text;

import dev.sluice.bulkload.build.BadRowException;
import dev.sluice.bulkload.build.RowBytes;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits text into records and fields, byte by byte. After a malformed record, even one with an unclosed quote, reading resumes at the next
 * line.
 */
public final class RecordReader implements AutoCloseable {
    /** The maximum record size. A longer record is a bad row. */
    public static final int RECORD_BYTES_MAX = RowBytes.ROW_BYTES_MAX;

    /** The maximum number of fields. Each costs memory, however short it is. */
    public static final int COLUMNS_MAX = 250_000;

    public static final String TOO_MANY_COLUMNS = " columns, above the limit of " + COLUMNS_MAX;
    public static final String NOT_CLOSED = "a quote is not closed";

    /** A field with more lines may really be many rows between two unrelated quotes. */
    public static final int LINES_OF_FIELD_MAX = 100;

    private static final int LINES_PER_OUTLIER_MIN = 10;
    private static final int QUOTE = '"';

    /** How far to read beyond the size limit to diagnose a record. The rest is skipped only if reading continues. */
    private static final long BYTES_LEFT_OUT_MAX = RECORD_BYTES_MAX;

    /** The part of a record in which reading was suspended. */
    private enum Part {
        PLAIN_FIELD,
        QUOTED_FIELD,
        REST_OF_LINE
    }

    private static final Logger LOG = LoggerFactory.getLogger(RecordReader.class);

    private final InputBytes in;
    private final byte[] wholeDelimiter;
    /** Its first byte. */
    private final byte delimiter;

    private final boolean isQuoted;
    private final boolean skipsBlanks;
    private final byte lineEnd;
    private final boolean isMysql;
    /** The raw record, and the concatenated contents of its fields. */
    private byte[] raw = new byte[256];

    private byte[] fields = new byte[256];
    private int[] ends = new int[16];
    private int rawLength;
    /** Bytes discarded because the record is too long. */
    private long bytesLeftOut;
    /** Delimiters on the last line of the discarded part. */
    private int delimitersLeftOut;

    private int fieldsLeftOut;
    private @Nullable Part suspended;
    private boolean isSkipping;
    private long recordOffset;
    private boolean isUnclosed;
    /** True once the input has ended inside a record. */
    private boolean isCutOff;

    private boolean hasZeroBytes;
    private int fieldsLength;
    private int fieldCount;
    private final BitSet fieldsInQuotes = new BitSet();
    private long linesRead;
    private long line;
    /** The line on which the last quoted field started. */
    private long quoteLine;

    public RecordReader(InputBytes in, RecordSyntax form) {
        this.in = in;
        this.wholeDelimiter = form.delimiterBytes();
        this.delimiter = wholeDelimiter[0];
        this.linesRead = in.skippedLines();
        this.isQuoted = form.hasQuotes();
        this.skipsBlanks = form.skipsBlanks();
        this.lineEnd = form.lineEnd();
        this.isMysql = form.isMysql();
    }

    /** Moves to the next record that is not an empty line. False at the end. */
    public boolean next() throws IOException, BadRowException {
        skipRestOfLongRecord();
        do {
            rawLength = 0;
            fieldsLeftOut = 0;
            bytesLeftOut = 0;
            delimitersLeftOut = 0;
            if (!isMysql) {
                in.skipByteOrderMarks();
            } else if (lineEnd == '\r' && in.peek() == '\n') {
                in.next();
            }
            recordOffset = in.textOffset();
            isUnclosed = false;
            isCutOff = false;
            fieldsLength = 0;
            fieldCount = 0;
            fieldsInQuotes.clear();
            line = linesRead + 1;
            if (in.peek() < 0) {
                return false;
            }
            try {
                readRecord();
            } catch (BadRowException e) {
                requireNoHole();
                throw e;
            }
        } while (rawLength == 0);
        requireNoHole();
        if (!isMysql) {
            in.requireText(raw, rawLength, line);
        }
        return true;
    }

    /** Lost data also makes a record malformed or too long, and is then the real cause. */
    private void requireNoHole() throws BadRowException {
        hasZeroBytes = delimiter != 0 && ZeroBytes.occurIn(raw, 0, rawLength);
        if (hasZeroBytes && ZeroBytes.indicateLostData(raw, rawLength, isCutOff)) {
            throw new BadRowException(line, ZeroBytes.PROBLEM);
        }
    }

    /** Whether the input ended instead of the record's line. */
    public boolean isCutOff() {
        return isCutOff;
    }

    /** Whether the record has zero bytes that may be data. */
    public boolean hasZeroBytes() {
        return hasZeroBytes;
    }

    /** Finishes a record that was rejected before its end. Returns false if there is none. */
    public boolean skipRestOfLongRecord() throws IOException {
        Part part = suspended;
        if (part == null) {
            return false;
        }
        suspended = null;
        isSkipping = true;
        try {
            if (part == Part.REST_OF_LINE) {
                skipLine();
            } else if ((part == Part.QUOTED_FIELD ? readQuotedText() : readPlainField()) == delimiter) {
                readRecord();
            } else {
                linesRead++;
            }
        } catch (BadRowException e) {
            LOG.debug("skipped a record that was already reported", e);
        } finally {
            isSkipping = false;
        }
        return true;
    }

    private void suspendIfTooLong(Part part) throws BadRowException {
        if (bytesLeftOut > BYTES_LEFT_OUT_MAX && !isSkipping) {
            suspended = part;
            throw new BadRowException(
                    line,
                    "is longer than the record size limit of " + RECORD_BYTES_MAX + " bytes"
                            + (part == Part.QUOTED_FIELD ? ", or " + NOT_CLOSED + " on line " + quoteLine : ""));
        }
    }

    /** Whether a record was rejected before its end, so that the input is not at the start of a record. */
    public boolean isInRecord() {
        return suspended != null;
    }

    /** Sets the number of lines before the next one, after lines were consumed elsewhere. */
    public void setLinesRead(long lines) {
        linesRead = lines;
    }

    public long linesRead() {
        return linesRead;
    }

    public int fieldCount() {
        return fieldCount;
    }

    /** Returns the content of the field with the given 0-based index. */
    public byte[] field(int index) {
        return Arrays.copyOfRange(fields, index == 0 ? 0 : ends[index - 1], ends[index]);
    }

    /** Returns a test for whether a later record has the same fields as the current one. */
    public BooleanSupplier sameFieldsTest() {
        byte[] keptFields = Arrays.copyOf(fields, fieldsLength);
        int[] keptEnds = Arrays.copyOf(ends, fieldCount);
        return () -> Arrays.equals(ends, 0, fieldCount, keptEnds, 0, keptEnds.length)
                && Arrays.equals(fields, 0, fieldsLength, keptFields, 0, keptFields.length);
    }

    /** Whether the field was quoted. The quotes are not part of its content. */
    public boolean isInQuotes(int index) {
        return fieldsInQuotes.get(index);
    }

    /** True for a field such as {@code  "x"}, which does not count as quoted because of the leading space. */
    public boolean hasBlankBeforeQuote(int index) {
        int at = index == 0 ? 0 : ends[index - 1];
        if (at == ends[index] || fields[at] != ' ' || fieldsInQuotes.get(index)) {
            return false;
        }
        while (at < ends[index] && fields[at] == ' ') {
            at++;
        }
        return at < ends[index] && fields[at] == QUOTE;
    }

    /** Returns the raw record without its line end, even if it is malformed. */
    public byte[] raw() {
        return Arrays.copyOf(raw, rawLength);
    }

    /** Whether the last field starts with an unmatched quote, so that it may continue on the next line. */
    public boolean isQuoteOpen() {
        int from = fieldCount < 2 ? 0 : ends[fieldCount - 2];
        if (from == fieldsLength || fields[from] != QUOTE) {
            return false;
        }
        int quotes = 0;
        for (int i = from; i < fieldsLength; i++) {
            quotes += fields[i] == QUOTE ? 1 : 0;
        }
        return quotes % 2 == 1;
    }

    public boolean hasQuote() {
        for (int i = 0; i < rawLength; i++) {
            if (raw[i] == QUOTE) {
                return true;
            }
        }
        return false;
    }

    /** Whether the input ended inside a quoted field. In a truncated sample, the record may still be valid. */
    public boolean isUnclosed() {
        return isUnclosed;
    }

    public boolean isSame(byte[] otherRaw) {
        return rawLength == otherRaw.length && Arrays.equals(raw, 0, rawLength, otherRaw, 0, rawLength);
    }

    /** A message suffix that names the record's last line; empty for a single-line record. */
    public String extent() {
        return linesRead > line ? "; the record continues to line " + linesRead : "";
    }

    /** Line on which the record ends. */
    public long lastLine() {
        return linesRead;
    }

    /**
     * Whether the last record may be many rows between two stray quotes: its first, last and nearly all other lines have as many delimiters
     * as a row. A list or table inside a real field does not, because other fields precede or follow it.
     */
    public boolean mayHoldRows(int columnCount) {
        if (!hasManyLines()) {
            return false;
        }
        int lines = 0;
        int outlierLines = 0;
        int delimiters = 0;
        for (int i = 0; i < rawLength; i++) {
            if (raw[i] == lineEnd) {
                lines++;
                outlierLines += delimiters == columnCount - 1 ? 0 : 1;
                if (outlierLines == lines) {
                    return false;
                }
                delimiters = 0;
            } else if (raw[i] == delimiter
                    && Arrays.equals(
                            raw,
                            i,
                            Math.min(rawLength, i + wholeDelimiter.length),
                            wholeDelimiter,
                            0,
                            wholeDelimiter.length)) {
                delimiters++;
            }
        }
        int delimitersAtEnd = bytesLeftOut == 0 ? delimiters : delimitersLeftOut;
        return delimitersAtEnd == columnCount - 1 && (long) outlierLines * LINES_PER_OUTLIER_MIN <= lines;
    }

    private boolean hasManyLines() {
        return linesRead - line >= LINES_OF_FIELD_MAX;
    }

    /** Whether all fields contain only spaces and tabs. */
    public boolean isBlank() {
        for (int i = 0; i < fieldsLength; i++) {
            if (fields[i] != ' ' && fields[i] != '\t') {
                return false;
            }
        }
        return true;
    }

    /** The 1-based line on which the record starts. */
    public long line() {
        return line;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    private void readRecord() throws IOException, BadRowException {
        while (true) {
            while (skipsBlanks && in.peek() == ' ') {
                take(in.next());
            }
            boolean isInQuotes = isQuoted && in.peek() == QUOTE;
            fieldsInQuotes.set(fieldCount, isInQuotes);
            int end = isInQuotes ? readQuotedField() : readPlainField();
            endField();
            if (end != delimiter) {
                linesRead++;
                if (bytesLeftOut > 0) {
                    throw new BadRowException(
                            line,
                            "has " + (rawLength + bytesLeftOut) + " bytes, above the record size limit of "
                                    + RECORD_BYTES_MAX + extent());
                }
                if (fieldsLeftOut > 0) {
                    throw new BadRowException(line, "has " + (fieldCount + fieldsLeftOut) + TOO_MANY_COLUMNS);
                }
                return;
            }
        }
    }

    /** Returns the byte that ended the field: the delimiter, a line feed, or -1. */
    private int readPlainField() throws IOException, BadRowException {
        int fieldEnd = delimiter;
        int recordEnd = lineEnd;
        while (true) {
            suspendIfTooLong(Part.PLAIN_FIELD);
            takeText(delimiter);
            int next = in.next();
            if (next == recordEnd || next < 0) {
                isCutOff = next < 0;
                dropCarriageReturns();
                dropBlanks();
                return fieldEnd == recordEnd ? -1 : next;
            }
            if (takeDelimiter(next)) {
                dropBlanks();
                return fieldEnd;
            }
            take(next);
            addToField(next);
            takeEscaped(next);
        }
    }

    /** Consumes the rest of the delimiter, if it starts with the byte that was just read. */
    private boolean takeDelimiter(int first) throws IOException {
        if (first != (delimiter & 0xff) || !in.skipIfNext(wholeDelimiter, 1)) {
            return false;
        }
        for (byte next : wholeDelimiter) {
            take(next);
        }
        return true;
    }

    /** Adds the byte after a backslash to the field, whatever it is. */
    private void takeEscaped(int before) throws IOException {
        if (isMysql && before == '\\' && in.peek() >= 0) {
            int next = in.next();
            take(next);
            addToField(next);
            linesRead += next == lineEnd ? 1 : 0;
        }
    }

    /** Copies buffered bytes up to the given byte or the line end, within the record size limit. Returns the number copied. */
    private int takeText(byte end) {
        int available = isMysql ? in.lengthUpTo(end, lineEnd, (byte) '\\') : in.lengthUpTo(end, lineEnd);

        if (rawLength == RECORD_BYTES_MAX) {
            delimitersLeftOut += end == delimiter ? 0 : in.count(delimiter, available);
            in.skip(available);
            bytesLeftOut += available;
            return 0;
        }
        int length = Math.min(available, RECORD_BYTES_MAX - rawLength);
        if (length > 0) {
            raw = withCapacity(raw, rawLength, length);
            fields = withCapacity(fields, fieldsLength, length);
            in.read(raw, rawLength, length);
            System.arraycopy(raw, rawLength, fields, fieldsLength, length);
            rawLength += length;
            fieldsLength += length;
        }
        return length;
    }

    private static byte[] withCapacity(byte[] bytes, int used, int more) {
        return used + more <= bytes.length
                ? bytes
                : Arrays.copyOf(bytes, Math.min(RECORD_BYTES_MAX, Math.max(used + more, 2 * bytes.length)));
    }

    private int readQuotedField() throws IOException, BadRowException {
        take(in.next());
        quoteLine = linesRead + 1;
        return readQuotedText();
    }

    private int readQuotedText() throws IOException, BadRowException {
        int before = QUOTE;
        while (true) {
            suspendIfTooLong(Part.QUOTED_FIELD);
            if (takeText((byte) QUOTE) > 0) {
                before = fields[fieldsLength - 1];
            }
            int next = in.next();
            if (next < 0) {
                isUnclosed = bytesLeftOut == 0;
                isCutOff = true;
                throw unclosedQuote();
            }
            take(next);
            if (next == lineEnd) {
                linesRead++;
            }
            if (next != QUOTE) {
                addToField(next);
                takeEscaped(next);
            } else if (in.peek() == QUOTE) {
                take(in.next());
                addToField(QUOTE);
            } else {
                return endOfQuotedField(before);
            }
            before = next;
        }
    }

    /** @param before the byte before the quote */
    private int endOfQuotedField(int before) throws IOException, BadRowException {
        int next = in.next();
        while (next == ' ' && skipsBlanks) {
            if (takeDelimiter(next)) {
                return delimiter;
            }
            take(next);
            next = in.next();
        }
        while (next == '\r' && lineEnd == '\n' && (in.peek() == '\n' || in.peek() == '\r')) {
            next = in.next();
        }
        if (takeDelimiter(next)) {
            return delimiter;
        }
        if (next == lineEnd || next < 0) {
            isCutOff = next < 0;
            return next;
        }
        String fault = errorAfterQuote(before, next);
        in.putBack(new byte[] {(byte) next}, 0, 1);
        if (bytesLeftOut > 0 || (hasManyLines() && before != '\\')) {
            // This quote most likely belongs to a much later row, and the opening quote was a stray one.
            throw unclosedQuote();
        }
        skipLine();
        throw new BadRowException(line, fault + extent());
    }

    private String errorAfterQuote(int before, int next) throws IOException {
        if (before == '\\' && !isMysql) {
            return "backslash-escaped quote, expected a doubled quote; in Spark, write the file with "
                    + ".option(\"escape\", \"\\\"\"); for MySQL's INTO OUTFILE, use --format=mysql";
        }
        boolean isBlank = next == ' ' && (in.peek() == delimiter || in.peek() == ' ');
        return "text after a closing quote" + (isBlank ? "; if it is only spaces, use --skip-blanks" : "");
    }

    /** Appends a byte to the raw record, or counts it as discarded if the record is too long. */
    private void take(int next) {
        if (rawLength == RECORD_BYTES_MAX) {
            bytesLeftOut++;
            if (next == delimiter) {
                delimitersLeftOut++;
            } else if (next == lineEnd) {
                delimitersLeftOut = 0;
            }
            return;
        }
        if (rawLength == raw.length) {
            raw = Arrays.copyOf(raw, Math.min(RECORD_BYTES_MAX, raw.length * 2));
        }
        raw[rawLength++] = (byte) next;
    }

    private void addToField(int next) {
        if (bytesLeftOut > 0) {
            return;
        }
        if (fieldsLength == fields.length) {
            fields = Arrays.copyOf(fields, fields.length * 2);
        }
        fields[fieldsLength++] = (byte) next;
    }

    private void endField() {
        if (bytesLeftOut > 0) {
            return;
        }
        if (fieldCount == COLUMNS_MAX) {
            fieldsLeftOut++;
            return;
        }
        if (fieldCount == ends.length) {
            ends = Arrays.copyOf(ends, ends.length * 2);
        }
        ends[fieldCount++] = fieldsLength;
    }

    /** Drops all trailing carriage returns, because tools that convert LF to CRLF also turn CRLF into CRCRLF. */
    private void dropCarriageReturns() {
        int fieldStart = fieldCount == 0 ? 0 : ends[fieldCount - 1];
        while (!isMysql && bytesLeftOut == 0 && fieldsLength > fieldStart && fields[fieldsLength - 1] == '\r') {
            fieldsLength--;
            rawLength--;
        }
    }

    private void dropBlanks() {
        int fieldStart = fieldCount == 0 ? 0 : ends[fieldCount - 1];
        while (skipsBlanks && bytesLeftOut == 0 && fieldsLength > fieldStart && fields[fieldsLength - 1] == ' ') {
            fieldsLength--;
        }
    }

    /** Pushes back everything after the record's first line, because the opening quote may be a stray one. */
    private BadRowException unclosedQuote() throws IOException, BadRowException {
        int end = 0;
        while (end < rawLength && raw[end] != lineEnd) {
            end++;
        }
        if (bytesLeftOut == 0) {
            in.putBack(raw, Math.min(end + 1, rawLength), rawLength);
            linesRead = line;
        } else {
            if (!in.isReopenable()) {
                if (raw[rawLength - 1] == 0) {
                    throw new IOException(in.name() + ": line " + quoteLine + ": " + ZeroBytes.PROBLEM);
                }
                throw new IOException(in.name() + ": line " + quoteLine + ": " + NOT_CLOSED
                        + ": close it, use --no-quotes if quotes are data, or pass a regular file instead of a"
                        + " stream, so that only this record is rejected");
            }
            in.moveTo(recordOffset + end);
            linesRead = line - 1;
            skipLine();
        }
        rawLength = end;
        return new BadRowException(line, NOT_CLOSED + (quoteLine > line ? "; it opens on line " + quoteLine : ""));
    }

    /** Skips to the next line, appending the skipped bytes to the raw record up to the size limit. */
    private void skipLine() throws IOException, BadRowException {
        int next = in.next();
        while (next >= 0 && next != lineEnd) {
            take(next);
            suspendIfTooLong(Part.REST_OF_LINE);
            next = in.next();
        }
        isCutOff = next < 0;
        linesRead++;
    }
}

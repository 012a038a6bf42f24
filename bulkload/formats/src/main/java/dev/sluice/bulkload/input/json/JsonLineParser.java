package dev.sluice.bulkload.input.json;

import static dev.sluice.bulkload.input.json.JsonStrings.INVALID;

import dev.sluice.bulkload.build.Columns;
import dev.sluice.bulkload.build.RowBlock;
import dev.sluice.bulkload.input.column.Cell;
import dev.sluice.bulkload.input.column.CellRows;
import dev.sluice.bulkload.input.column.ReadContext;
import dev.sluice.bulkload.input.column.RecordCells;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The fast path for JSON lines, which validates a line and adds its row to a block in one pass. It refuses every line that is bad or
 * unusual. {@link JsonRows} handles those, and would parse the others identically.
 */
final class JsonLineParser {
    private static final int DEPTH_MAX = 64;
    private static final int NAME_BYTES_MAX = 1024;
    private static final int KEPT_FIELDS_MAX = 1024;
    private static final int SHAPES_MAX = 256;
    private static final byte[] TRUE = {'t', 'r', 'u', 'e'};
    private static final byte[] FALSE = {'f', 'a', 'l', 's', 'e'};
    private static final byte[] NULL = {'n', 'u', 'l', 'l'};

    /** How a kept value is stored. */
    private static final byte IS_NULL = 0;

    private static final byte IN_TEXT = 1;
    private static final byte UNESCAPED = 2;
    private static final byte COMPACT_TREE = 3;
    private static final byte LOOSE_TREE = 4;

    private final ReadContext context;
    private final boolean isWholeRow;
    private final boolean hasFields;
    private final RecordCells cells = new RecordCells();
    private final int keptDepthMax;
    private final JsonStrings strings = new JsonStrings();
    private final JsonNames names;
    private final byte[] kinds = new byte[KEPT_FIELDS_MAX];
    private final int[] starts = new int[KEPT_FIELDS_MAX];
    private final int[] ends = new int[KEPT_FIELDS_MAX];
    private final Cell keyPart = new Cell();
    private final Cell sortKey = new Cell();
    private final Cell value = new Cell();
    private final Cell expiry = new Cell();
    private final Cell delete = new Cell();
    private byte[] text = {};
    private long placeOfText;
    private @Nullable CellRows rows;
    private Set<JsonShape.Selection> selectionsUsed = Set.of();
    private JsonShape noFields = new JsonShape();
    private JsonShape shape = noFields;
    private JsonShape.@Nullable Selection lastAdded;
    private int shapeCount;
    private int keptCount;

    /** Counts the places where white space was skipped. */
    private int gaps;

    JsonLineParser(ReadContext context, JsonFieldScanner scanner) {
        this.context = context;
        this.isWholeRow = context.columns().value().equals(Columns.WHOLE_ROW);
        this.hasFields = !context.columns().fields().isEmpty();
        this.keptDepthMax = scanner.pathLengthMax();
        this.names = new JsonNames(scanner::isWanted);
    }

    /**
     * Starts a text, as a {@code SliceParser} gets it.
     *
     * @param selections receives the selections of the added rows
     */
    void start(byte[] newText, long place, CellRows newRows, Set<JsonShape.Selection> selections) {
        text = newText;
        placeOfText = place;
        rows = newRows;
        selectionsUsed = selections;
        lastAdded = null;
        strings.start(newText);
    }

    /** Adds the line's row, unless the line is empty. Returns the offset of the next line, or -1 if the line needs the slow path. */
    int add(int line, RowBlock block) {
        int at = skipBlanks(line);
        if (text[at] != '{') {
            int end = text[line] == '\r' ? line + 1 : line;
            return text[end] == '\n' ? end + 1 : INVALID;
        }
        if (shapeCount > SHAPES_MAX) {
            noFields = new JsonShape();
            shapeCount = 0;
        }
        shape = noFields;
        keptCount = 0;
        strings.outLength = 0;
        names.startLine();
        int objectEnd = object(at, 1, true);
        if (objectEnd == INVALID) {
            return INVALID;
        }
        int end = skipBlanks(objectEnd);
        return text[end] == '\n' && addRow(line, at, objectEnd, end, block) ? end + 1 : INVALID;
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean addRow(int line, int object, int objectEnd, int lineEnd, RowBlock block) {
        shapeCount += shape.isResolved() ? 0 : 1;
        JsonShape.Selection selection = shape.selection(context);
        boolean isExpireAt = !isNull(selection.expireAt());
        if (selection.isAmbiguous()
                || (isExpireAt && !isNull(selection.ttl()))
                || !scalar(selection.encodings(), expiry)
                || expiry.length > 0) {
            return false;
        }
        // The value comes first, because it may move the unescaped strings.
        if (isWholeRow) {
            wholeRow(line, object, objectEnd, lineEnd, selection.directoryFields());
        } else if (hasFields) {
            Cell entity = cells.entity(selection.fields(), this::readValue);
            value.set(entity.bytes, 0, entity.length);
        } else {
            readValue(selection.value());
        }
        long place = value.bytes == text ? placeOfText + value.offset : RowBlock.NOT_IN_FILE;
        List<JsonShape.Source> parts = selection.hashKeys();
        Cell hashKey = parts.size() == 1 ? readKeyPart(parts.get(0)) : cells.hashKey(parts, this::readKeyPart);
        if (!scalar(selection.sortKey(), sortKey)
                || !scalar(isExpireAt ? selection.expireAt() : selection.ttl(), expiry)
                || !scalar(selection.delete(), delete)
                || rows == null
                || !rows.add(block, hashKey, sortKey, value, place, expiry, isExpireAt, delete)) {
            return false;
        }
        if (selection != lastAdded) {
            lastAdded = selection;
            selectionsUsed.add(selection);
        }
        return true;
    }

    /** An object or an array counts as null, which the slow path reports. */
    private Cell readKeyPart(JsonShape.Source source) {
        if (!scalar(source, keyPart)) {
            keyPart.setNull();
        }
        return keyPart;
    }

    private Cell readValue(JsonShape.Source source) {
        if (!scalar(source, value)) {
            tree(source.index());
        }
        return value;
    }

    private boolean isNull(JsonShape.Source source) {
        return source.index() < 0 ? source.constant().isNull : kinds[source.index()] == IS_NULL;
    }

    /** Returns false for an object or an array. */
    private boolean scalar(JsonShape.Source source, Cell into) {
        int index = source.index();
        if (isNull(source)) {
            into.setNull();
        } else if (index < 0) {
            into.set(source.constant().bytes, 0, source.constant().length);
        } else {
            into.set(kinds[index] == UNESCAPED ? strings.out : text, starts[index], ends[index] - starts[index]);
            return kinds[index] < COMPACT_TREE;
        }
        return true;
    }

    private void tree(int index) {
        if (kinds[index] == LOOSE_TREE) {
            int start = strings.outLength;
            strings.appendCompact(starts[index], ends[index]);
            value.set(strings.out, start, strings.outLength - start);
        }
    }

    private void wholeRow(int line, int object, int objectEnd, int lineEnd, Cell directoryFields) {
        if (directoryFields.isNull) {
            int end = lineEnd;
            while (text[end - 1] == '\r') {
                end--;
            }
            value.set(text, line, end - line);
            return;
        }
        int start = strings.outLength;
        strings.append(text, line, objectEnd - 1 - line);
        int unusedComma = skipBlanks(object + 1) == objectEnd - 1 ? 1 : 0;
        strings.append(directoryFields.bytes, unusedComma, directoryFields.length - unusedComma);
        value.set(strings.out, start, strings.outLength - start);
    }

    /** This method and those below take the offset at which a value starts, and return the offset after it or {@code INVALID}. */
    private int object(int start, int depth, boolean keepsFields) {
        int at = skipBlanks(start + 1);
        if (text[at] == '}') {
            return at + 1;
        }
        while (text[at] == '"') {
            at = field(at, start, depth, keepsFields);
            if (at == INVALID) {
                return INVALID;
            }
            at = skipBlanks(at);
            if (text[at] != ',') {
                return text[at] == '}' ? at + 1 : INVALID;
            }
            at = skipBlanks(at + 1);
        }
        return INVALID;
    }

    private int field(int start, int object, int depth, boolean mayKeep) {
        int outStart = strings.outLength;
        int quote = strings.read(start + 1);
        if (quote == INVALID || quote - start > NAME_BYTES_MAX) {
            return INVALID;
        }
        byte[] name = text;
        int from = start + 1;
        int length = quote - from;
        if (strings.outLength > outStart) {
            from = outStart;
            length = strings.outLength - outStart;
            if (!prepareUnescapedName(outStart)) {
                return INVALID;
            }
            name = strings.out;
        }
        long hash = JsonNames.hash(name, from, length);
        int colon = skipBlanks(quote + 1);
        if (!names.add(object, hash) || text[colon] != ':') {
            return INVALID;
        }
        String wanted = mayKeep ? names.ifWanted(name, from, length, hash) : null;
        int index = -1;
        if (wanted != null) {
            JsonShape longer = shape.with(wanted, depth);
            if (longer == null || keptCount == KEPT_FIELDS_MAX) {
                shapeCount = SHAPES_MAX + 1;
                return INVALID;
            }
            shape = longer;
            index = keptCount++;
        }
        return value(skipBlanks(colon + 1), depth, index);
    }

    /** Pads the name and removes it from the output. Parsers differ on names with escaped control characters or surrogates. */
    private boolean prepareUnescapedName(int start) {
        for (int at = start; at < strings.outLength; at++) {
            int next = strings.out[at] & 0xff;
            if (next < ' ' || next >= 0xf0) {
                return false;
            }
        }
        strings.append(text, 0, Long.BYTES);
        strings.outLength = start;
        return true;
    }

    /** @param index under which the value is kept; -1 if it is not */
    private int value(int start, int depth, int index) {
        byte first = text[start];
        if (first == '"') {
            return string(start, index);
        }
        if (first == '{' || first == '[') {
            return tree(start, depth, index);
        }
        int end = switch (first) {
            case 't' -> literal(start, TRUE);
            case 'f' -> literal(start, FALSE);
            case 'n' -> literal(start, NULL);
            default -> number(start);
        };
        keep(index, first == 'n' ? IS_NULL : IN_TEXT, start, end);
        return end;
    }

    private int string(int start, int index) {
        int outStart = strings.outLength;
        int quote = strings.read(start + 1);
        if (strings.outLength == outStart) {
            keep(index, IN_TEXT, start + 1, quote);
        } else if (index >= 0) {
            keep(index, UNESCAPED, outStart, strings.outLength);
        } else {
            strings.outLength = outStart;
        }
        return quote == INVALID ? INVALID : quote + 1;
    }

    private int tree(int start, int depth, int index) {
        if (depth == DEPTH_MAX) {
            return INVALID;
        }
        int changes = gaps + strings.escapedCount;
        int end = text[start] == '{'
                ? object(start, depth + 1, index >= 0 && depth < keptDepthMax)
                : array(start, depth + 1);
        keep(index, gaps + strings.escapedCount == changes ? COMPACT_TREE : LOOSE_TREE, start, end);
        return end;
    }

    private int array(int start, int depth) {
        int at = skipBlanks(start + 1);
        if (text[at] == ']') {
            return at + 1;
        }
        while (true) {
            at = value(at, depth, -1);
            if (at == INVALID) {
                return INVALID;
            }
            at = skipBlanks(at);
            if (text[at] != ',') {
                return text[at] == ']' ? at + 1 : INVALID;
            }
            at = skipBlanks(at + 1);
        }
    }

    private int literal(int start, byte[] word) {
        return Arrays.equals(text, start, start + word.length, word, 0, word.length) ? start + word.length : INVALID;
    }

    private int number(int start) {
        int at = text[start] == '-' ? start + 1 : start;
        at = text[at] == '0' ? at + 1 : digits(at);
        if (at != INVALID && text[at] == '.') {
            at = digits(at + 1);
        }
        if (at != INVALID && (text[at] == 'e' || text[at] == 'E')) {
            at = digits(text[at + 1] == '+' || text[at + 1] == '-' ? at + 2 : at + 1);
        }
        return at;
    }

    private int digits(int start) {
        int at = start;
        while (text[at] >= '0' && text[at] <= '9') {
            at++;
        }
        return at == start ? INVALID : at;
    }

    private void keep(int index, byte kind, int start, int end) {
        if (index >= 0) {
            kinds[index] = kind;
            starts[index] = start;
            ends[index] = end;
        }
    }

    /** Short enough to be inlined. */
    private int skipBlanks(int start) {
        return text[start] > ' ' ? start : skipSomeBlanks(start);
    }

    private int skipSomeBlanks(int start) {
        int at = start;
        while (text[at] == ' ' || text[at] == '\t' || text[at] == '\r') {
            at++;
            gaps++;
        }
        return at;
    }
}

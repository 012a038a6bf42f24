package dev.sluice.bulkload.fileset;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Builds the tree of one JSON file and counts its values while parsing: a tree can take 30 times the bytes of its text. The
 * objects of long arrays are converted one by one, so they never exist as a tree together.
 */
final class JsonTree {
    /** Values in the tree at one time. The largest description of a file set has about 142,000. */
    static final int VALUES_MAX = 250_000;

    /** Checked here, because the Jackson that Spark provides has no such limit. */
    private static final int NAME_LENGTH_MAX = 1024;

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final Pattern INDEX = Pattern.compile("\\[\\d+]");

    private final String path;
    private final JsonParser parser;
    private final Map<String, Converter> converters;
    private int values;

    /** Converts one object of an array. It must limit how many it accepts. */
    interface Converter {
        Object convert(FileSetJsonReader entry) throws SourceException;
    }

    /** @param converters by the path of their array without indexes, such as {@code layers.keys} */
    JsonTree(String path, JsonParser parser, Map<String, Converter> converters) {
        this.path = path;
        this.parser = parser;
        this.converters = converters;
    }

    /** Reads the whole input. Returns null if it is empty. */
    @Nullable
    JsonNode read() throws IOException, SourceException {
        if (parser.nextToken() == null) {
            return null;
        }
        JsonNode root = value("");
        if (parser.nextToken() != null) {
            throw new JsonParseException(parser, "more input follows the first value");
        }
        return root;
    }

    private JsonNode value(String where) throws IOException, SourceException {
        if (++values > VALUES_MAX) {
            throw SourceException.damaged(path, "has more than the limit of " + VALUES_MAX + " JSON values");
        }
        return switch (parser.currentToken()) {
            case START_OBJECT -> object(where);
            case START_ARRAY -> array(where);
            case VALUE_STRING -> NODES.textNode(parser.getText());
            case VALUE_NUMBER_INT ->
                parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER
                        ? NODES.numberNode(parser.getBigIntegerValue())
                        : NODES.numberNode(parser.getLongValue());
            case VALUE_NUMBER_FLOAT -> NODES.numberNode(parser.getDoubleValue());
            case VALUE_TRUE, VALUE_FALSE -> NODES.booleanNode(parser.getBooleanValue());
            default -> NODES.nullNode();
        };
    }

    private ObjectNode object(String where) throws IOException, SourceException {
        ObjectNode object = NODES.objectNode();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            if (name.length() > NAME_LENGTH_MAX) {
                throw SourceException.damaged(
                        path, "has a field name above the limit of " + NAME_LENGTH_MAX + " characters");
            }
            boolean isContainer = parser.nextToken().isStructStart();
            object.set(name, value(isContainer && !where.isEmpty() ? where + "." + name : name));
        }
        return object;
    }

    private ArrayNode array(String where) throws IOException, SourceException {
        Converter converter = converters.get(INDEX.matcher(where).replaceAll(""));
        ArrayNode array = NODES.arrayNode();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            int before = values;
            String entryWhere = parser.currentToken().isStructStart() ? where + "[" + array.size() + "]" : where;
            JsonNode entry = value(entryWhere);
            if (converter != null && entry.isObject()) {
                array.addPOJO(converter.convert(new FileSetJsonReader(path, entryWhere + ".", entry)));
                values = before;
            } else {
                array.add(entry);
            }
        }
        return array;
    }
}

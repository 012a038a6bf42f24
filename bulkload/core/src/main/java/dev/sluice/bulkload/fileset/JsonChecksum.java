package dev.sluice.bulkload.fileset;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * The last field of a checkpoint's JSON files: a CRC-32C of all bytes before that field. Readers that do not know the field skip it.
 *
 * <p>The field is optional, so damage must not make it look absent. Either its name or the prefix of its value identifies it.
 */
final class JsonChecksum {
    private static final String NAME = ",\"file_checksum\":";
    private static final String VALUE_PREFIX = "\"sluice-crc32c:";
    private static final int FIELD_BYTES = field(new byte[0], 0).length;

    private JsonChecksum() {}

    /** Adds the field to a JSON object that is not empty and ends with its closing brace. */
    static byte[] append(byte[] json) {
        int covered = json.length - 1;
        byte[] content = Arrays.copyOf(json, covered + FIELD_BYTES);
        System.arraycopy(field(json, covered), 0, content, covered, FIELD_BYTES);
        return content;
    }

    /** Refuses content that does not match its checksum. Content without the field passes. */
    static void verify(String path, byte[] content) throws SourceException {
        int covered = content.length - FIELD_BYTES;
        if (covered < 0) {
            return;
        }
        String end = new String(content, covered, FIELD_BYTES, US_ASCII);
        boolean hasField = end.startsWith(NAME) || end.startsWith(VALUE_PREFIX, NAME.length());
        if (hasField && !Arrays.equals(content, covered, content.length, field(content, covered), 0, FIELD_BYTES)) {
            throw SourceException.damaged(
                    path,
                    "does not match its file_checksum: the file is corrupt. Use another checkpoint or, if the file"
                            + " was edited on purpose, remove that field");
        }
    }

    private static byte[] field(byte[] content, int covered) {
        CRC32C crc = new CRC32C();
        crc.update(content, 0, covered);
        return (NAME + VALUE_PREFIX + HexFormat.of().toHexDigits((int) crc.getValue()) + "\"}").getBytes(US_ASCII);
    }
}

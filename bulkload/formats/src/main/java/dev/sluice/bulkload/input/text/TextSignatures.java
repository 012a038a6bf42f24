package dev.sluice.bulkload.input.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.util.Optional;

/** Recognizes text that people take for a table, and that would be read as a table of nonsense. */
final class TextSignatures {
    private static final int START_BYTES = 4096;

    private TextSignatures() {}

    /** Returns the first bytes without consuming them. */
    static byte[] start(BufferedInputStream in) throws IOException {
        in.mark(START_BYTES);
        byte[] start = in.readNBytes(START_BYTES);
        in.reset();
        return start;
    }

    /** Says what the input is, and how to get its table; empty if it has no known signature. */
    static Optional<String> advice(byte[] start) {
        String line = new String(start, UTF_8)
                .replace("\ufeff", "")
                .replaceAll("(?s)/\\*.*?\\*/;?", "")
                .lines()
                .map(String::strip)
                .filter(text -> !text.isEmpty() && !text.startsWith("--") && !text.startsWith("# "))
                .findFirst()
                .orElse("");
        if (line.matches(
                "SET \\S+( ?=.*| \\S+);|USE \\S+;|(BEGIN|START)( TRANSACTION)?;|\\\\restrict .*|(?i:(CREATE|DROP) (TABLE|DATABASE|SCHEMA) |INSERT INTO |PRAGMA \\w+=).*")) {
            return Optional.of(
                    "is an SQL dump: restore it in its database, and export the table as CSV, for example with"
                            + " psql's \\copy TABLE TO 'table.csv' CSV HEADER, or MySQL's SELECT … INTO OUTFILE");
        }
        return line.matches("(?i)<(\\?xml|!DOCTYPE|html)\\b.*")
                ? Optional.of(
                        "is XML or HTML: convert the table to CSV or JSON, or download it in one of these formats")
                : Optional.empty();
    }
}

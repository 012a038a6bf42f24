package dev.sluice.integration.soak;

import java.util.List;
import java.util.regex.Pattern;

/** Reads the answers of remote commands, some of which embed JSON in plain text. */
final class Json {
    private Json() {}

    /** The values of all integer fields with that name, at any depth. */
    static List<Long> numbers(String answer, String field) {
        return Pattern.compile('"' + field + "\"\\s*:\\s*(\\d+)")
                .matcher(answer)
                .results()
                .map(match -> Long.parseLong(match.group(1)))
                .toList();
    }
}

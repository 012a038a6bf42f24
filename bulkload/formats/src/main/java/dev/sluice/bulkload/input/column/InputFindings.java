package dev.sluice.bulkload.input.column;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What only all files of a build together reveal: warnings, and selected JSON fields that no row has. */
public final class InputFindings {
    private final Map<String, String> warnings = new LinkedHashMap<>();
    private final Map<String, String> expectedFields = new LinkedHashMap<>();
    private final Set<String> seenFields = new HashSet<>();

    /** Keeps the first warning of each kind. */
    public void warn(String kind, String message) {
        warnings.putIfAbsent(kind, message);
    }

    public List<String> warnings(ExpiryParser expiry, long nowWallMs) {
        List<String> all = new ArrayList<>(warnings.values());
        all.addAll(expiry.warnings(nowWallMs));
        return all;
    }

    /** Writers omit null fields, so a row or even a file may lack a field that the input as a whole must have. */
    public void expectField(String field, String errorIfMissing) {
        expectedFields.putIfAbsent(field, errorIfMissing);
    }

    public void onField(String field) {
        seenFields.add(field);
    }

    public void requireExpectedFields() throws IOException {
        for (Map.Entry<String, String> expected : expectedFields.entrySet()) {
            if (!seenFields.contains(expected.getKey())) {
                throw new IOException(expected.getValue());
            }
        }
    }
}

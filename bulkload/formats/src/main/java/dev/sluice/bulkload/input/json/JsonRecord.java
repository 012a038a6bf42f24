package dev.sluice.bulkload.input.json;

import dev.sluice.bulkload.build.CellEncoding;
import dev.sluice.bulkload.build.Columns;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Decides which fields of an object make up its hash key and its entity, for the fast path and the slow path alike. */
final class JsonRecord {
    private JsonRecord() {}

    static <T> List<String> hashKeyPaths(Columns columns, JsonNames<T> paths) {
        if (columns.hasKeyTemplate()) {
            return columns.hashKeyParts();
        }
        boolean isOneField = columns.hashKey().indexOf(',') < 0
                || !paths.resolve(columns.hashKey()).isEmpty();
        return isOneField ? List.of(columns.hashKey()) : columns.hashKeyParts();
    }

    /** Returns the indexes of the top-level fields that {@code --fields='*'} selects. */
    static <T> List<Integer> otherFields(Columns columns, JsonNames<T> paths, List<String> names) {
        List<String> used = new ArrayList<>(hashKeyPaths(columns, paths));
        used.addAll(List.of(columns.ttlSeconds(), columns.expireAt(), columns.delete()));
        used.addAll(columns.listedFields());
        List<List<Integer>> matches =
                used.stream().flatMap(path -> paths.resolve(path).stream()).toList();
        return IntStream.range(0, names.size())
                .filter(i -> !matches.contains(List.of(i)) && !names.get(i).equals(CellEncoding.COLUMN))
                .boxed()
                .toList();
    }

    /** Returns a repeated top-level name that counts even though no path refers to it. */
    static Optional<String> repeatedName(Columns columns, List<String> names) {
        boolean hasAllFields = columns.hasAllFields();
        Set<String> seen = new HashSet<>();
        for (String name : names) {
            if ((hasAllFields || name.equals(CellEncoding.COLUMN)) && !seen.add(name)) {
                return Optional.of(name);
            }
        }
        return Optional.empty();
    }

    static boolean hasUnpairedSurrogate(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                if (i + 1 == text.length() || !Character.isSurrogatePair(text.charAt(i), text.charAt(i + 1))) {
                    return true;
                }
                i++;
            }
        }
        return false;
    }
}

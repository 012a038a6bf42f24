package dev.sluice.common.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the name that somebody probably meant. */
public final class Spelling {
    private Spelling() {}

    /** The first of the candidates that need the fewest edits. */
    public static Optional<String> findNearest(String name, Collection<String> candidates) {
        return candidates.stream().min(Comparator.comparingInt(candidate -> distance(candidate, name)));
    }

    /** The nearest candidate if the name looks like a typo of it, and otherwise the nearest that contains the name. */
    public static Optional<String> findSimilar(String name, Collection<String> candidates) {
        return findNearest(name, candidates)
                .filter(nearest -> 3 * distance(nearest, name) <= Math.max(name.length(), nearest.length()))
                .or(() -> findNearest(
                        name,
                        candidates.stream().filter(each -> each.contains(name)).toList()));
    }

    /** The Levenshtein distance. */
    private static int distance(String one, String other) {
        int[] previous = new int[other.length() + 1];
        for (int j = 0; j <= other.length(); j++) {
            previous[j] = j;
        }
        for (int i = 1; i <= one.length(); i++) {
            int[] current = new int[other.length() + 1];
            current[0] = i;
            for (int j = 1; j <= other.length(); j++) {
                int replaced = previous[j - 1] + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                current[j] = Math.min(replaced, Math.min(previous[j], current[j - 1]) + 1);
            }
            previous = current;
        }
        return previous[other.length()];
    }
}

package dev.sluice.bulkload.input;

import java.math.BigInteger;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Detects files that are read in text order although their numbers suggest another, as {@code part-10} before {@code part-2}. */
final class FileOrder {
    private FileOrder() {}

    /** Returns a warning for a build that found duplicate keys, unless the order is also the numeric one. */
    static Optional<String> warning(List<Path> files) {
        for (int i = 1; i < files.size(); i++) {
            if (hasLargerNumber(files.get(i - 1).toString(), files.get(i).toString())) {
                return Optional.of(
                        "the input has duplicate keys, and its files were read in text order, not in numeric order: a record of "
                                + files.get(i) + " wins over a record of " + files.get(i - 1)
                                + ". For numeric order, pad the numbers with zeros, or list the files in that order");
            }
        }
        return Optional.empty();
    }

    /** Whether the first name sorts before the second only because the numbers in which they differ are compared as text. */
    private static boolean hasLargerNumber(String first, String second) {
        int start = Arrays.mismatch(first.toCharArray(), second.toCharArray());
        // A shell's collation may ignore punctuation, and then expands a pattern to part-10.csv before part-1.csv.
        if (start < 0 || (first.compareTo(second) > 0 && isDigit(second, start))) {
            return false;
        }
        while (start > 0 && isDigit(first, start - 1)) {
            start--;
        }
        return isDigit(first, start)
                && isDigit(second, start)
                && number(first, start).compareTo(number(second, start)) > 0;
    }

    private static BigInteger number(String name, int start) {
        int end = start;
        while (isDigit(name, end)) {
            end++;
        }
        return new BigInteger(name.substring(start, end));
    }

    private static boolean isDigit(String name, int at) {
        return at < name.length() && name.charAt(at) >= '0' && name.charAt(at) <= '9';
    }
}

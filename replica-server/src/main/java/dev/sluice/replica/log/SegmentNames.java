package dev.sluice.replica.log;

import java.nio.file.Path;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The file names of log segments: 16 ASCII digits and {@code .log}. A localized name has the digits of another script instead. */
final class SegmentNames {
    /** Follows the name of a segment in the name of the copy that is about to replace it. */
    static final String COPY_SUFFIX = ".tmp";

    private static final Pattern ASCII = Pattern.compile("[0-9]{16}\\.log");
    private static final Pattern ANY_SCRIPT = Pattern.compile("([\\p{Nd}&&[\\u0000-\\uffff]]{16})\\.log");

    private SegmentNames() {}

    static String of(long sequence) {
        return String.format(Locale.ROOT, "%016d.log", sequence);
    }

    static boolean isSegment(String name) {
        return ASCII.matcher(name).matches();
    }

    static boolean isLocalized(String name) {
        return !isSegment(name) && ANY_SCRIPT.matcher(name).matches();
    }

    static long sequence(String name) {
        return findSequence(name).orElseThrow();
    }

    /** Returns the sequence number of a segment name anywhere in the given name, as in {@code 0000000000000007.log.gz}. */
    static OptionalLong findSequence(String name) {
        Matcher matcher = ANY_SCRIPT.matcher(name);
        return matcher.find() ? OptionalLong.of(Long.parseLong(matcher.group(1))) : OptionalLong.empty();
    }

    /** Returns the file's name. One that is not a segment's in the locale's encoding is decoded as UTF-8, as a URI does. */
    static String nameOf(Path file) {
        String name = String.valueOf(file.getFileName());
        if (findSequence(name).isPresent()) {
            return name;
        }
        String[] elements = file.toUri().getPath().split("/", 0);
        return elements[elements.length - 1];
    }
}

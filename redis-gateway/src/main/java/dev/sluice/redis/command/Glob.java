package dev.sluice.redis.command;

import java.io.ByteArrayOutputStream;

/** A pattern of {@code MATCH}, with {@code *}, {@code ?}, {@code [a-z]}, {@code [^a]} and backslash escapes. */
final class Glob {
    static final Glob ANY = new Glob(new byte[] {'*'});

    /** Matching takes time in proportion to the lengths of both the pattern and the text. */
    private static final int BYTES_MAX = 1024;

    private final byte[] pattern;

    Glob(byte[] pattern) {
        if (pattern.length > BYTES_MAX) {
            throw new CommandException("ERR the pattern exceeds the limit of " + BYTES_MAX + " bytes");
        }
        this.pattern = pattern;
    }

    /** Returns the bytes that every match starts with. */
    byte[] prefix() {
        ByteArrayOutputStream prefix = new ByteArrayOutputStream();
        for (int at = 0; at < pattern.length && "*?[".indexOf(pattern[at]) < 0; at++) {
            at += isEscape(at) ? 1 : 0;
            prefix.write(pattern[at]);
        }
        return prefix.toByteArray();
    }

    boolean matches(byte[] text) {
        int at = 0;
        int afterStar = -1;
        int starEnd = 0;
        for (int read = 0; read < text.length; ) {
            if (at < pattern.length && pattern[at] == '*') {
                afterStar = ++at;
                starEnd = read;
                continue;
            }
            at = at < pattern.length ? matchOne(at, text[read++]) : -1;
            if (at < 0) {
                if (afterStar < 0) {
                    return false;
                }
                at = afterStar;
                read = ++starEnd;
            }
        }
        while (at < pattern.length && pattern[at] == '*') {
            at++;
        }
        return at == pattern.length;
    }

    /** Returns the position after the element, or -1 if the byte does not match it. */
    private int matchOne(int at, byte next) {
        if (pattern[at] == '[') {
            return matchClass(at + 1, next & 0xff);
        }
        if (isEscape(at)) {
            return pattern[at + 1] == next ? at + 2 : -1;
        }
        return pattern[at] == '?' || pattern[at] == next ? at + 1 : -1;
    }

    private int matchClass(int start, int next) {
        boolean isNegated = start < pattern.length && pattern[start] == '^';
        boolean isListed = false;
        int at = isNegated ? start + 1 : start;
        for (; at < pattern.length && pattern[at] != ']'; at++) {
            boolean isEscaped = isEscape(at);
            at += isEscaped ? 1 : 0;
            int first = pattern[at] & 0xff;
            at += !isEscaped && at + 2 < pattern.length && pattern[at + 1] == '-' ? 2 : 0;
            int last = pattern[at] & 0xff;
            isListed |= next >= Math.min(first, last) && next <= Math.max(first, last);
        }
        return isListed == isNegated ? -1 : Math.min(at + 1, pattern.length);
    }

    private boolean isEscape(int at) {
        return pattern[at] == '\\' && at + 1 < pattern.length;
    }
}

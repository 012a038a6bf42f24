package dev.sluice.bulkload.fileset;

import java.util.Optional;

/**
 * A manifest entry: file name, exact size in bytes, and MD5 in lower-case hex (empty if the set has none).
 *
 * @param facts empty in sets built by other tools
 */
public record SstFile(SstFileName name, long size, String md5, Optional<SstFacts> facts) {
    public SstFile {
        if (size < 0) {
            throw new IllegalArgumentException("size of " + name + ": " + size + ", expected 0 or more");
        }
        if (!md5.isEmpty() && !isMd5(md5)) {
            throw new IllegalArgumentException("md5 of " + name + ": '" + md5 + "', expected 32 lower-case hex digits");
        }
    }

    /** Creates an entry with only the fields that every set has. */
    public SstFile(SstFileName name, long size, String md5) {
        this(name, size, md5, Optional.empty());
    }

    /** Whether the manifest records an MD5 for the file. */
    public boolean hasMd5() {
        return !md5.isEmpty();
    }

    SstFile renamed(SstFileName other) {
        return new SstFile(other, size, md5, facts);
    }

    static boolean isMd5(String text) {
        return text.length() == 32 && text.chars().allMatch(c -> (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'));
    }
}

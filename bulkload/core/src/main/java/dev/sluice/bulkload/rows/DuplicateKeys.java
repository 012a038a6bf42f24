package dev.sluice.bulkload.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.data.StoredKey;
import dev.sluice.common.text.ControlCharacters;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Collects the first duplicate keys of a build, for its summary or its refusal. Thread-safe. */
public final class DuplicateKeys {
    /** Collects nothing, and never fails. */
    public static final DuplicateKeys ALLOWED = new DuplicateKeys(null, false, 0);

    private static final int KEYS_SHOWN_MAX = 5;
    private static final int BYTES_SHOWN_MAX = 100;
    /** One key may occur a billion times. */
    private static final int ROWS_EXAMINED_MAX = 10_000;

    /** Null if duplicates are allowed. */
    private final @Nullable String allowingOption;

    private final boolean keepsEarlierDeletes;
    private final Set<String> examples = new TreeSet<>();
    private volatile int rowsToExamine;

    private DuplicateKeys(@Nullable String allowingOption, boolean keepsEarlierDeletes, int rowsToExamine) {
        this.keepsEarlierDeletes = keepsEarlierDeletes;
        this.allowingOption = allowingOption;
        this.rowsToExamine = rowsToExamine;
    }

    /** Takes the option that the error offers as a remedy. */
    public static DuplicateKeys refused(String allowingOption) {
        return new DuplicateKeys(allowingOption, false, ROWS_EXAMINED_MAX);
    }

    /** Collects examples, and never fails. */
    public static DuplicateKeys allowed(boolean keepsEarlierDeletes) {
        return new DuplicateKeys(null, keepsEarlierDeletes, ROWS_EXAMINED_MAX);
    }

    /** True for the records of a table: the last record wins, but an earlier delete of its entity still applies. */
    public boolean keepsEarlierDeletes() {
        return keepsEarlierDeletes;
    }

    /** Reports a stored key that has occurred before. */
    public void add(byte[] bytes, int from, int length) {
        if (rowsToExamine > 0) {
            examine(Arrays.copyOfRange(bytes, from, from + length));
        }
    }

    private synchronized void examine(byte[] key) {
        int left = rowsToExamine;
        if (left > 0) {
            byte[] sortKey = StoredKey.sortKey(key);
            examples.add(show(StoredKey.hashKey(key)) + (sortKey.length == 0 ? "" : " with sort key " + show(sortKey)));
            rowsToExamine = examples.size() == KEYS_SHOWN_MAX ? 0 : left - 1;
        }
    }

    /** The first few keys as text for a message; empty if there is no duplicate. */
    public synchronized String examples() {
        return String.join(", ", examples);
    }

    public synchronized void requireNone() throws IOException {
        if (allowingOption != null && !examples.isEmpty()) {
            throw new IOException("the input has duplicate keys, such as " + examples()
                    + ": remove the duplicate records, choose a key that tells them apart, or keep one record of each key with "
                    + allowingOption);
        }
    }

    private static String show(byte[] key) {
        int length = Math.min(key.length, BYTES_SHOWN_MAX);
        String cut = length < key.length ? "…" : "";
        return Arrays.equals(new String(key, UTF_8).getBytes(UTF_8), key)
                ? "'" + ControlCharacters.escape(new String(key, 0, length, UTF_8)) + cut + "'"
                : "0x" + HexFormat.of().formatHex(key, 0, length) + cut;
    }
}

package dev.sluice.dist.demo;

import dev.sluice.client.EscapedBytes;
import dev.sluice.client.Table;
import dev.sluice.common.data.StoredKey;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Reads rows back through the client with pipelined requests and compares them with the input. Not thread-safe.
 *
 * <p>If a key occurs several times in the input, the last row wins. A mismatch is therefore remembered until a later row with that key
 * matches, and those left at the end are errors. To bound memory, an input with many duplicate keys is checked in several passes, each over
 * a share of the keys. Exceeding the mismatch limit always means that rows are wrong.
 */
final class ReadBackVerifier {
    private static final int REQUESTS_IN_FLIGHT_MAX = 256;
    private static final int EXAMPLES_MAX = 5;
    /** Maximum length of a key or value in a mismatch description. The map key is not truncated. */
    private static final int EXAMPLE_CHARS_MAX = 200;
    /** Maximum mismatches remembered per pass: twice the expected number, because keys are not spread evenly. */
    private static final int DIFFERENT_MAX = 200_000;

    private final Table table;
    private final int pass;
    private final int passes;
    private final int differentMax;
    private final Deque<Pending> inFlight = new ArrayDeque<>();
    private final Map<ByteBuffer, String> wrong = new LinkedHashMap<>();

    private boolean tooMany;

    private ReadBackVerifier(Table table, int pass, int passes, int differentMax) {
        this.table = table;
        this.pass = pass;
        this.passes = passes;
        this.differentMax = differentMax;
    }

    /** Returns the passes needed for an input with {@code duplicates} rows whose key is repeated. */
    static List<ReadBackVerifier> passes(Table table, long duplicates) {
        return passes(table, duplicates, DIFFERENT_MAX);
    }

    /** @param differentMax maximum mismatches remembered per pass */
    static List<ReadBackVerifier> passes(Table table, long duplicates, int differentMax) {
        int passes = Math.toIntExact(1 + duplicates / Math.max(1, differentMax / 2));
        return IntStream.range(0, passes)
                .mapToObj(pass -> new ReadBackVerifier(table, pass, passes, differentMax))
                .toList();
    }

    /** Returns true if this pass checks the key. */
    boolean isFor(byte[] hashKey, byte[] sortKey) {
        return passes == 1 || Math.floorMod(Arrays.hashCode(StoredKey.of(hashKey, sortKey)), passes) == pass;
    }

    /** Queues a comparison of an input row with the table. Blocks while too many requests are in flight. */
    void expect(byte[] hashKey, byte[] sortKey, byte[] value) {
        if (inFlight.size() >= REQUESTS_IN_FLIGHT_MAX) {
            compare(inFlight.remove());
        }
        inFlight.add(new Pending(hashKey, sortKey, value, table.get(hashKey, sortKey)));
    }

    /** Waits for outstanding requests and returns a lower bound on the number of wrong rows. */
    long finish() {
        while (!inFlight.isEmpty()) {
            compare(inFlight.remove());
        }
        return tooMany ? Math.max(differentMax, wrong.size()) : wrong.size();
    }

    /** Describes the first few mismatches, one per line. */
    String examples() {
        return wrong.values().stream().limit(EXAMPLES_MAX).collect(Collectors.joining("\n"));
    }

    /** Must be called in input order, so that the last row of a key decides. */
    private void compare(Pending row) {
        Optional<byte[]> found = row.found.join();
        ByteBuffer key = ByteBuffer.wrap(StoredKey.of(row.hashKey, row.sortKey));
        if (found.isPresent() && Arrays.equals(found.get(), row.value)) {
            wrong.remove(key);
        } else if (wrong.size() < differentMax || wrong.containsKey(key)) {
            wrong.put(key, row.describe(found));
        } else {
            tooMany = true;
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Pending(byte[] hashKey, byte[] sortKey, byte[] value, CompletableFuture<Optional<byte[]>> found) {
        String describe(Optional<byte[]> actual) {
            String key = EscapedBytes.print(hashKey) + " : " + EscapedBytes.print(sortKey);
            return shortened(key) + ": expected \"" + shortened(EscapedBytes.print(value)) + "\", found "
                    + actual.map(bytes -> "\"" + shortened(EscapedBytes.print(bytes)) + "\"")
                            .orElse("no row");
        }

        private static String shortened(String text) {
            return text.length() <= EXAMPLE_CHARS_MAX ? text : text.substring(0, EXAMPLE_CHARS_MAX) + "…";
        }
    }
}

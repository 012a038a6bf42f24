package dev.sluice.bulkload.build;

import dev.sluice.bulkload.rows.FieldNames;
import dev.sluice.common.Internal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the lists of column names in one build. Such a list is a layout. Names take most of a typical entity's bytes, so an entity with
 * a layout is sorted without them: it consists of a zero byte, the layout's number, and the values. An entity with names never starts with a
 * zero byte. Thread-safe.
 */
@Internal
public final class EntityLayouts {
    /** Makes every entity carry its names. */
    public static final EntityLayouts NONE = new EntityLayouts(0);

    public static final int COUNT_MAX = 128;
    public static final int PREFIX_BYTES = 2;

    /** A flag in the byte of the layout's number. */
    private static final byte HAS_VECTORS = (byte) 0x80;

    private static final int BYTES_MAX = 1 << 20;
    /** The approximate memory overhead of a column, in addition to its name. */
    private static final int COLUMN_BYTES = 64;

    private final Map<List<ByteBuffer>, Layout> byNames = new HashMap<>();
    private final List<FieldNames> byNumber = new ArrayList<>();
    private long bytesLeft;

    /** With its names, an entity would be {@code omittedBytes} longer. */
    public record Layout(int number, int omittedBytes) {}

    public EntityLayouts() {
        this(BYTES_MAX);
    }

    private EntityLayouts(long bytesMax) {
        bytesLeft = bytesMax;
    }

    /** Returns the layout number of the entity in this range, or -1 if it carries its names. */
    public static int numberOf(byte[] entity, int from, int to) {
        return from < to && entity[from] == 0 ? entity[from + 1] & (COUNT_MAX - 1) : -1;
    }

    /** Whether an entity without names has {@link BinaryVectors}. */
    public static boolean hasVectors(byte[] entity, int from) {
        return (entity[from + 1] & HAS_VECTORS) != 0;
    }

    static void markHasVectors(byte[] entity) {
        entity[1] |= HAS_VECTORS;
    }

    /** Returns null if entities with these names must carry them. */
    public synchronized @Nullable Layout register(List<byte[]> names) {
        List<ByteBuffer> key = names.stream().map(ByteBuffer::wrap).toList();
        Layout known = byNames.get(key);
        if (known != null || byNumber.size() == COUNT_MAX) {
            return known;
        }
        long bytes =
                names.stream().mapToLong(name -> COLUMN_BYTES + name.length).sum();
        if (names.isEmpty() || bytes > bytesLeft || !FieldNames.ascend(names)) {
            return null;
        }
        bytesLeft -= bytes;
        RecordEncoder encoded = new RecordEncoder();
        names.forEach(name -> encoded.addValue(name, 0, name.length));
        Layout layout = new Layout(byNumber.size(), encoded.length() - PREFIX_BYTES);
        byNames.put(key, layout);
        byNumber.add(new FieldNames(names));
        return layout;
    }

    public synchronized FieldNames names(int number) {
        return byNumber.get(number);
    }
}

package dev.sluice.bulkload.table;

import dev.sluice.common.file.FileSystem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Builds the {@link StoredEntityFilter} of a file from its keys, which arrive in ascending order. */
final class EntityFilterWriter {
    /** The largest block that {@link BlockReader} reads; enough for three million entities. */
    private static final int BYTES_MAX = 4 << 20;

    /** A new file ends when its filter has this size, which leaves space for the entities that patches append. */
    private static final int FULL_BYTES = 3 << 20;

    private final List<EntitySegment> segments = new ArrayList<>();
    private final EntitySegment.Builder appended = new EntitySegment.Builder();

    /** The first segment that may take further entities. */
    private int position;

    private long bytes;
    private boolean isAbandoned;

    /** Starts with the filter of a file that is being patched. Reads its rows if it has none, or if earlier patches have overfilled it. */
    void inherit(FileSystem.File file, Runnable betweenBlocks) throws IOException, UnsupportedTableLayoutException {
        StoredEntityFilter.read(file).ifPresent(filter -> segments.addAll(filter.segments()));
        if (segments.isEmpty()
                || EntityBloom.areOverfilled(
                        segments.stream().map(EntitySegment::bloom).toList())) {
            segments.clear();
            StoredEntityFilter.allEntitiesMatch(file, betweenBlocks, entity -> {
                add(entity, 0, entity.length);
                return !isAbandoned;
            });
            if (!appended.isEmpty()) {
                endSegment();
            }
            position = 0;
        }
    }

    boolean isFull() {
        return bytes >= FULL_BYTES;
    }

    /** Must see at least one key of each entity that was not inherited. */
    void add(byte[] array, int key, int keyLength) {
        if (isAbandoned) {
            return;
        }
        byte[] entity = EntityBloom.entityOf(array, key, keyLength);
        while (position < segments.size() && segments.get(position).endsBefore(entity)) {
            position++;
        }
        if (position < segments.size()) {
            EntitySegment segment = segments.get(position);
            segment.bloom().add(EntityBloom.hash(entity));
            if (Arrays.compareUnsigned(entity, segment.first()) < 0) {
                segments.set(position, new EntitySegment(entity, segment.last(), segment.bloom()));
            }
        } else if (!appended.endsWith(entity)) {
            appended.add(entity);
            if (appended.isFull()) {
                endSegment();
            }
        }
    }

    private void endSegment() {
        EntitySegment segment = appended.finish();
        segments.add(segment);
        bytes += segment.bytes();
        if (bytes > BYTES_MAX) {
            isAbandoned = true;
            segments.clear();
        }
    }

    /** Whether the filter fits in its block. No entity may be added afterwards. */
    boolean fits() {
        return finish().isPresent();
    }

    /** Writes the meta block if it {@link #fits}. */
    Optional<BlockHandle> write(BlockOutput out) throws IOException {
        Optional<ByteSink> block = finish();
        return block.isEmpty() ? Optional.empty() : Optional.of(out.add(block.get(), Codec.NONE));
    }

    private Optional<ByteSink> finish() {
        if (!appended.isEmpty()) {
            endSegment();
        }
        ByteSink block = StoredEntityFilter.encode(segments);
        return isAbandoned || block.length() > BYTES_MAX ? Optional.empty() : Optional.of(block);
    }
}

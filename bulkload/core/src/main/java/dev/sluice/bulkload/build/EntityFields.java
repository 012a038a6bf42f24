package dev.sluice.bulkload.build;

import dev.sluice.common.Internal;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A reusable cursor over the fields of an entity, as {@link RecordEncoder} wrote them. */
@Internal
public final class EntityFields {
    private byte[] bytes = {};
    private int at;
    private int end;
    private int name;
    private int nameLength;
    private int valueLength;

    /** Moves before the first field of the entity in this range. */
    public EntityFields open(byte[] entity, int from, int to) {
        bytes = entity;
        at = from;
        end = to;
        return this;
    }

    public boolean next() {
        if (at == end) {
            return false;
        }
        nameLength = readLength();
        name = at;
        at += nameLength;
        valueLength = readLength();
        at += valueLength();
        return true;
    }

    public boolean isNull() {
        return valueLength < 0;
    }

    public int nameLength() {
        return nameLength;
    }

    public int valueLength() {
        return Math.max(0, valueLength);
    }

    public void copyName(byte[] target, int offset) {
        System.arraycopy(bytes, name, target, offset, nameLength);
    }

    public void copyValue(byte[] target, int offset) {
        System.arraycopy(bytes, at - valueLength(), target, offset, valueLength());
    }

    boolean hasName(byte[] other) {
        return Arrays.equals(bytes, name, name + nameLength, other, 0, other.length);
    }

    public byte[] name() {
        return Arrays.copyOfRange(bytes, name, name + nameLength);
    }

    public byte @Nullable [] value() {
        return isNull() ? null : Arrays.copyOfRange(bytes, at - valueLength, at);
    }

    private int readLength() {
        int number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes[at++];
            number |= (next & 0x7f) << shift;
            if (next >= 0) {
                return number - 1;
            }
        }
    }
}

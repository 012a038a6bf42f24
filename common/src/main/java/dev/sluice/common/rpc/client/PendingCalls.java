package dev.sluice.common.rpc.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The calls of one connection that await a reply, by sequence id. Not thread-safe.
 *
 * <p>The low bits of an id are its slot index, and ids whose slot is occupied are skipped, so lookups never probe. Linear probing would be
 * slow here: consecutive ids form one long run, and each removal from its start walks the whole run.
 */
final class PendingCalls {
    static final int PLACES_MIN = 256;

    private @Nullable PendingCall<?>[] capacity = new PendingCall<?>[PLACES_MIN];
    private int size;
    private int lastSequenceId;

    /** The first call gets the id after this one. */
    PendingCalls(int lastSequenceId) {
        this.lastSequenceId = lastSequenceId;
    }

    int size() {
        return size;
    }

    /** The number of slots; at least twice the number of pending calls. */
    int capacity() {
        return capacity.length;
    }

    /** Assigns the call a positive sequence id whose slot is free. */
    void assignSequenceId(PendingCall<?> call) {
        if (size * 2 >= capacity.length) {
            grow();
        }
        do {
            lastSequenceId = lastSequenceId == Integer.MAX_VALUE ? 1 : lastSequenceId + 1;
        } while (capacity[slotOf(lastSequenceId)] != null);
        call.sequenceId(lastSequenceId);
    }

    /** Adds the call that was most recently assigned a sequence id. */
    void add(PendingCall<?> call) {
        capacity[slotOf(call.sequenceId())] = call;
        size++;
    }

    boolean contains(int sequenceId) {
        PendingCall<?> there = capacity[slotOf(sequenceId)];
        return there != null && there.sequenceId() == sequenceId;
    }

    /** Removes and returns the call with that id; null if there is none. Any id is safe to pass. */
    @Nullable
    PendingCall<?> remove(int sequenceId) {
        int place = slotOf(sequenceId);
        PendingCall<?> there = capacity[place];
        if (there == null || there.sequenceId() != sequenceId) {
            return null;
        }
        capacity[place] = null;
        size--;
        if (size == 0 && capacity.length > PLACES_MIN) {
            // Shrink after a burst. Ids cycle through all slots, so in a large table every call would touch a new cache
            // line and a new GC card.
            capacity = new PendingCall<?>[PLACES_MIN];
        }
        return there;
    }

    /** All calls, in no order. */
    List<PendingCall<?>> all() {
        List<PendingCall<?>> all = new ArrayList<>(size);
        for (PendingCall<?> call : capacity) {
            if (call != null) {
                all.add(call);
            }
        }
        return all;
    }

    void clear() {
        capacity = new PendingCall<?>[PLACES_MIN];
        size = 0;
    }

    private int slotOf(int sequenceId) {
        return sequenceId & capacity.length - 1;
    }

    /** Doubles the table. Ids with distinct slots in the smaller table cannot collide in the larger one. */
    private void grow() {
        List<PendingCall<?>> all = all();
        capacity = new PendingCall<?>[capacity.length * 2];
        for (PendingCall<?> call : all) {
            capacity[slotOf(call.sequenceId())] = call;
        }
    }
}

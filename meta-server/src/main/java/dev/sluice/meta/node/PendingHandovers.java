package dev.sluice.meta.node;

import dev.sluice.common.Gpid;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks which primaries are asked to hand over (stop serving) in one leader term.
 *
 * <p>Each request or cancellation gets a sequence number above all earlier ones for the partition, across terms, so a delayed directive or
 * confirmation is never mistaken for a current one. A primary that has confirmed is replaced by a journal record. A handover is canceled
 * only while no such record is in flight.
 */
final class PendingHandovers {
    private static final int SEQUENCE_BITS = 32;

    private final long first;
    private final Map<Gpid, HandoverRequest> requests = new TreeMap<>();
    private long last;

    private record HandoverRequest(long sequence, boolean handOver) {}

    PendingHandovers(long term) {
        first = term << SEQUENCE_BITS;
        last = first;
    }

    long sequence(Gpid gpid) {
        HandoverRequest request = requests.get(gpid);
        return request == null ? first : request.sequence;
    }

    boolean isRequested(Gpid gpid) {
        HandoverRequest request = requests.get(gpid);
        return request != null && request.handOver;
    }

    /** Requests or cancels a handover. Returns false if nothing changed. */
    boolean setRequested(Gpid gpid, boolean handOver) {
        if (isRequested(gpid) == handOver) {
            return false;
        }
        requests.put(gpid, new HandoverRequest(++last, handOver));
        return true;
    }

    /** The sequence numbers of the pending handover requests. */
    Map<Gpid, Long> requested() {
        Map<Gpid, Long> asked = new TreeMap<>();
        requests.forEach((gpid, request) -> {
            if (request.handOver) {
                asked.put(gpid, request.sequence);
            }
        });
        return asked;
    }

    void forget(Gpid gpid) {
        requests.remove(gpid);
    }
}

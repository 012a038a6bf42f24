package dev.sluice.replica.traffic;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** The client request counters of one replica. Counting is thread-safe. */
public final class RequestCounts {
    /** The interval over which monitoring tools expect rates. */
    private static final long INTERVAL_MS = 10_000;
    /** The size of a capacity unit. Each request costs at least one unit. */
    private static final long UNIT_BYTES = 4096;

    private final Map<RequestKind, RateCounter> requests = tallies();
    private final Map<RequestKind, RateCounter> bytes = tallies();
    private final RateCounter readUnits = new RateCounter();
    private final RateCounter writeUnits = new RateCounter();
    private final RateCounter slowReads = new RateCounter();
    private final RateCounter backupReads = new RateCounter();
    private final RateCounter rowReads = new RateCounter();
    private final RateCounter rowReadsFromMemory = new RateCounter();
    private final RateCounter expiredRows = new RateCounter();
    private final RateCounter filteredRows = new RateCounter();
    private final RateCounter delayedWrites = new RateCounter();
    private final RateCounter rejectedWrites = new RateCounter();
    private final KeyWatches keys = new KeyWatches();
    private long intervalBeganMs;

    /** Creates the counters; {@code nowMs} must come from the same clock as for {@link #onTick}. */
    public RequestCounts(long nowMs) {
        this.intervalBeganMs = nowMs;
    }

    /** Fully populated up front, so that threads only read the map. */
    private static Map<RequestKind, RateCounter> tallies() {
        Map<RequestKind, RateCounter> all = new EnumMap<>(RequestKind.class);
        for (RequestKind kind : RequestKind.values()) {
            all.put(kind, new RateCounter());
        }
        return all;
    }

    /** A read was answered. */
    public void onRead(RequestKind kind, long bytesRead, boolean isBackup) {
        count(kind, bytesRead);
        readUnits.add(units(bytesRead));
        if (isBackup) {
            backupReads.add(1);
        }
    }

    /** A write was admitted. */
    public void onWrite(RequestKind kind, long bytesWritten) {
        count(kind, bytesWritten);
        writeUnits.add(units(bytesWritten));
    }

    /** Counts a read above the slow query threshold. */
    public void onSlowRead() {
        slowReads.add(1);
    }

    /** Counts a single-row lookup. */
    public void onRowRead(boolean isFromMemory) {
        rowReads.add(1);
        if (isFromMemory) {
            rowReadsFromMemory.add(1);
        }
    }

    /** Counts an expired row that a read skipped. */
    public void onExpiredRow() {
        expiredRows.add(1);
    }

    /** Counts a row that a read's key filter excluded. */
    public void onFilteredRow() {
        filteredRows.add(1);
    }

    public void onDelayedWrite() {
        delayedWrites.add(1);
    }

    public void onRejectedWrite() {
        rejectedWrites.add(1);
    }

    /** Updates the rates. Called periodically, by one thread at a time. */
    public void onTick(long nowMs) {
        keys.onTick(nowMs);
        long tookMs = nowMs - intervalBeganMs;
        if (tookMs >= INTERVAL_MS) {
            intervalBeganMs = nowMs;
            Stream.of(
                            requests.values().stream(),
                            bytes.values().stream(),
                            Stream.of(
                                    readUnits,
                                    writeUnits,
                                    slowReads,
                                    backupReads,
                                    rowReads,
                                    rowReadsFromMemory,
                                    expiredRows,
                                    filteredRows,
                                    delayedWrites,
                                    rejectedWrites))
                    .flatMap(each -> each)
                    .forEach(tally -> tally.endInterval(tookMs / 1000.0));
        }
    }

    public KeyWatches keys() {
        return keys;
    }

    public RateCounter requests(RequestKind kind) {
        return Objects.requireNonNull(requests.get(kind));
    }

    /** The bytes returned by reads, or the request bytes of writes. */
    public RateCounter bytes(RequestKind kind) {
        return Objects.requireNonNull(bytes.get(kind));
    }

    /** The capacity units of all reads and writes so far. */
    public long units() {
        return readUnits.total() + writeUnits.total();
    }

    public RateCounter readUnits() {
        return readUnits;
    }

    public RateCounter writeUnits() {
        return writeUnits;
    }

    public RateCounter slowReads() {
        return slowReads;
    }

    public RateCounter backupReads() {
        return backupReads;
    }

    public RateCounter rowReads() {
        return rowReads;
    }

    public RateCounter rowReadsFromMemory() {
        return rowReadsFromMemory;
    }

    public RateCounter expiredRows() {
        return expiredRows;
    }

    public RateCounter filteredRows() {
        return filteredRows;
    }

    public RateCounter delayedWrites() {
        return delayedWrites;
    }

    public RateCounter rejectedWrites() {
        return rejectedWrites;
    }

    private void count(RequestKind kind, long moved) {
        requests(kind).add(1);
        bytes(kind).add(moved);
    }

    private static long units(long bytes) {
        return Math.max(1, (bytes + UNIT_BYTES - 1) / UNIT_BYTES);
    }
}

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

    private final Map<RequestKind, Tally> requests = tallies();
    private final Map<RequestKind, Tally> bytes = tallies();
    private final Tally readUnits = new Tally();
    private final Tally writeUnits = new Tally();
    private final Tally slowReads = new Tally();
    private final Tally backupReads = new Tally();
    private final Tally rowReads = new Tally();
    private final Tally rowReadsFromMemory = new Tally();
    private final Tally expiredRows = new Tally();
    private final Tally filteredRows = new Tally();
    private final Tally delayedWrites = new Tally();
    private final Tally rejectedWrites = new Tally();
    private long intervalBeganMs;

    /** Creates the counters; {@code nowMs} must come from the same clock as for {@link #onTick}. */
    public RequestCounts(long nowMs) {
        this.intervalBeganMs = nowMs;
    }

    /** Fully populated up front, so that threads only read the map. */
    private static Map<RequestKind, Tally> tallies() {
        Map<RequestKind, Tally> all = new EnumMap<>(RequestKind.class);
        for (RequestKind kind : RequestKind.values()) {
            all.put(kind, new Tally());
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

    /** Counts a write delayed by throttling. */
    public void onDelayedWrite() {
        delayedWrites.add(1);
    }

    /** Counts a write rejected by throttling. */
    public void onRejectedWrite() {
        rejectedWrites.add(1);
    }

    /** Updates the rates. Called periodically, by one thread at a time. */
    public void onTick(long nowMs) {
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

    public Tally requests(RequestKind kind) {
        return Objects.requireNonNull(requests.get(kind));
    }

    /** The bytes returned by reads, or the request bytes of writes. */
    public Tally bytes(RequestKind kind) {
        return Objects.requireNonNull(bytes.get(kind));
    }

    public Tally readUnits() {
        return readUnits;
    }

    public Tally writeUnits() {
        return writeUnits;
    }

    public Tally slowReads() {
        return slowReads;
    }

    public Tally backupReads() {
        return backupReads;
    }

    public Tally rowReads() {
        return rowReads;
    }

    public Tally rowReadsFromMemory() {
        return rowReadsFromMemory;
    }

    public Tally expiredRows() {
        return expiredRows;
    }

    public Tally filteredRows() {
        return filteredRows;
    }

    public Tally delayedWrites() {
        return delayedWrites;
    }

    public Tally rejectedWrites() {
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

package dev.sluice.replica.history;

import dev.sluice.bulkload.rows.EntityTombstone;
import dev.sluice.common.data.StoredKey;
import dev.sluice.common.data.StoredValue;
import dev.sluice.replica.mutation.Change.RowChange;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One round of a {@link WriteReplay} for one entity, or for one row without a hash key. It reads the entity's {@link EntitySummary} and the
 * history after it, so its work does not grow with the deleted fields and replaced expiries of earlier rounds.
 */
final class EntityReplay {
    /** Reading this many obsolete entries again costs less than a summary. */
    private static final int OBSOLETE_ENTRIES_MAX = 32;

    /** A round that did not have to read the open keys copies at most this many of them for each obsolete entry. */
    private static final int OPEN_KEYS_PER_OBSOLETE_ENTRY = 8;

    /** The first key after the entity. */
    final byte[] end;

    private final WriteReplay replay;
    private final WriteReplay.Round round;
    private final boolean isEntity;
    private final EntitySummary summary;
    private final EntityOperationLog log;
    private final boolean changesAllRows;

    /** The set may delete the entity, but the rows that clients wrote after their own delete must stay. */
    private final boolean restoresServedRows;

    /** The results of {@link #findOldestRowWith}, by marker. */
    private final Map<RecordedWrite, Optional<RecordedWrite>> oldestRows = new TreeMap<>(RecordedWrite.ORDER);

    private boolean hasDependentRows;
    private boolean needsSummary;
    private long obsoleteEntries;
    private long writeCount;

    /** A key, and its last write among those that count. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Visit(byte[] key, @Nullable RecordedWrite write, boolean isInHistory) {}

    EntityReplay(WriteReplay replay, WriteReplay.Round round, byte[] start) {
        this.replay = replay;
        this.round = round;
        isEntity = EntityTombstone.hasEntity(start);
        end = isEntity ? StoredKey.after(start) : StoredRows.successor(start);
        EntitySummary stored = isEntity ? EntitySummary.read(start, round.summaries()) : EntitySummary.NONE;
        EntityOperationLog continued = isEntity ? readLog(start, stored) : new EntityOperationLog(start);
        needsSummary = continued == null;
        summary = continued == null ? EntitySummary.NONE : stored;
        log = continued == null ? Objects.requireNonNull(readLog(start, summary)) : continued;
        changesAllRows = log.hasOperationInRound() || stored.hasDependentRows();
        restoresServedRows = changesAllRows
                && replay.isMerge
                && log.isDeleted()
                && (replay.incoming.find(start) != null || replay.incoming.find(EntityTombstone.keyOf(start)) != null);
    }

    private @Nullable EntityOperationLog readLog(byte[] entity, EntitySummary after) {
        return EntityOperationLog.read(entity, after, round.operations(), replay::counts);
    }

    /** The number of this round's writes that {@link #run} has processed. */
    long writeCount() {
        return writeCount;
    }

    /** Returns the key at which to continue; null if the entity is complete. */
    byte @Nullable [] run(byte[] firstKey, WriteReplay.Output output) {
        boolean resumes = Arrays.compareUnsigned(log.prefix, firstKey) < 0;
        for (Visit at = visit(resumes ? firstKey : log.prefix, changesAllRows);
                at != null;
                at = next(at, changesAllRows)) {
            RowChange change = evaluate(at);
            if (change == null && changesAllRows) {
                change = changeOfUnwritten(at.key());
            }
            if (change != null && !output.accept(change)) {
                return at.key();
            }
            writeCount += at.write() != null && at.write().isInRound() ? 1 : 0;
        }
        Consumer<RowChange> summaries = round.newSummaries();
        if (summaries != null && isEntity && replay.rule instanceof KeepRule) {
            // What an earlier call found out about the first keys is lost.
            for (Visit at = resumes ? visit(log.prefix, changesAllRows) : null;
                    at != null && Arrays.compareUnsigned(at.key(), firstKey) < 0;
                    at = next(at, changesAllRows)) {
                evaluate(at);
            }
            long toleratedEntries =
                    OBSOLETE_ENTRIES_MAX + (changesAllRows ? 0 : summary.openKeys() / OPEN_KEYS_PER_OBSOLETE_ENTRY);
            // The publish will probably meet such an entity again, and would search every segment since its summary.
            boolean isBusy = round.afterDecree() > 0 && log.hasOperationInRound();
            if (needsSummary
                    || isBusy
                    || hasDependentRows != summary.hasDependentRows()
                    || obsoleteEntries > toleratedEntries) {
                summarize(summaries);
            }
        }
        return null;
    }

    /** The change for a written key. Counts the key if a summary would omit it. */
    private @Nullable RowChange evaluate(Visit at) {
        RecordedWrite write = at.write();
        RowChange change = write == null ? null : changeOf(write);
        obsoleteEntries += at.isInHistory() && (write == null || !isOpen(write, change)) ? 1 : 0;
        return change;
    }

    /** An expired row stays open if other rows may depend on it. Later rounds meet the keys of the incoming rows in any case. */
    private boolean isOpen(RecordedWrite write, @Nullable RowChange change) {
        byte[] row = change == null ? null : change.value();
        return (row != null && (hasDependentRows || !log.staysExpired(write, row)))
                || replay.incoming.find(write.key()) != null;
    }

    private void summarize(Consumer<RowChange> summaries) {
        long openKeys = 0;
        for (Visit at = visit(log.prefix, true); at != null; at = next(at, true)) {
            RecordedWrite write = at.write();
            if (write != null && isOpen(write, changeOf(write))) {
                log.retainFor(write);
                summaries.accept(EntitySummary.openKeyRow(log.prefix, round.throughDecree(), write));
                openKeys++;
            }
        }
        summaries.accept(
                new EntitySummary(round.throughDecree(), openKeys, hasDependentRows, log.retained()).toRow(log.prefix));
    }

    private @Nullable Visit next(Visit last, boolean ofAllRows) {
        return visit(StoredRows.successor(last.key()), ofAllRows);
    }

    /** The first key at or after {@code from}: among those of the round, or among all that an operation can change. */
    private @Nullable Visit visit(byte[] from, boolean ofAllRows) {
        RecordedWrite entry =
                round.fields().first(from, end, ofAllRows ? summary.throughDecree() : round.afterDecree());
        byte[] key = entry == null ? end : entry.key();
        EntitySummary.OpenKey open = ofAllRows ? summary.firstOpenKey(log.prefix, round.summaries(), from) : null;
        if (ofAllRows) {
            key = firstKey(
                    replay.incoming,
                    from,
                    open != null && Arrays.compareUnsigned(open.key(), key) < 0 ? open.key() : key);
            key = restoresServedRows ? firstKey(replay.served, from, key) : key;
        }
        if (Arrays.equals(key, end)) {
            return null;
        }
        boolean isInHistory = entry != null && Arrays.equals(entry.key(), key);
        RecordedWrite write = isInHistory ? ifCounts(entry) : null;
        boolean mayHaveEarlierWrite = isInHistory || restoresServedRows;
        if (write == null && open != null && Arrays.equals(open.key(), key)) {
            write = open.write();
            mayHaveEarlierWrite = true;
        }
        if (write == null && mayHaveEarlierWrite && ofAllRows && summary.throughDecree() > 0) {
            write = ifCounts(round.fields().first(key, StoredRows.successor(key), 0));
        }
        return new Visit(key, write, isInHistory || write != null);
    }

    private @Nullable RecordedWrite ifCounts(@Nullable RecordedWrite entry) {
        return entry != null && replay.counts(entry) ? entry : null;
    }

    private static byte[] firstKey(StoredRows rows, byte[] from, byte[] end) {
        RowChange row = rows.first(from, end);
        return row == null ? end : row.key();
    }

    private @Nullable RowChange changeOf(RecordedWrite write) {
        if (EntityExpiry.isMarker(write.change())) {
            return null;
        }
        return write.change().deletesEntity()
                ? write.change()
                : replay.rule.ofWrittenKey(write, log, marker -> hasOlderRow(write, marker));
    }

    private @Nullable RowChange changeOfUnwritten(byte[] key) {
        byte[] loaded = replay.incoming.find(key);
        if (log.isDeleted()) {
            byte[] staying = replay.isMerge && (loaded != null || restoresServedRows) ? replay.served.find(key) : null;
            return loaded == null && staying == null ? null : new RowChange(key, staying);
        }
        byte[] value = loaded == null ? null : log.applyExpiries(loaded, null, replay.cleanedAtMs);
        return Arrays.equals(value, loaded) ? null : new RowChange(key, value);
    }

    private boolean hasOlderRow(RecordedWrite write, RecordedWrite marker) {
        boolean exists = oldestRows
                .computeIfAbsent(marker, this::findOldestRowWith)
                .filter(since -> RecordedWrite.ORDER.compare(since, write) < 0)
                .isPresent();
        hasDependentRows |= exists;
        return exists;
    }

    /** The earliest operation that gave a row the marker's expiry, among the rows that no client has written again or deleted. */
    private Optional<RecordedWrite> findOldestRowWith(RecordedWrite marker) {
        byte[] set = Objects.requireNonNull(marker.change().value());
        long markedMs = EntityExpiry.timeMsOf(set);
        RecordedWrite oldest = null;
        for (Visit at = visit(log.prefix, true); at != null; at = next(at, true)) {
            RecordedWrite write = at.write();
            byte[] row = null;
            if (write == null && !log.isDeleted()) {
                byte[] loaded = replay.incoming.find(at.key());
                row = loaded == null ? null : log.applyExpiries(loaded, null, replay.cleanedAtMs);
            } else if (write != null && RecordedWrite.ORDER.compare(write, marker) < 0) {
                row = Objects.requireNonNull(replay.rule.ofWrittenKey(write, log, earlier -> false))
                        .value();
            } else if (write != null
                    && EntityExpiry.follows(write.change().value(), set)
                    && (oldest == null || RecordedWrite.ORDER.compare(write, oldest) < 0)) {
                oldest = write;
            }
            long liveAtMs = write == null ? Math.max(markedMs, replay.cleanedAtMs) : markedMs;
            if (row != null && !StoredValue.hasExpired(row, StoredValue.expiryNow(liveAtMs))) {
                return Optional.of(marker);
            }
        }
        return Optional.ofNullable(oldest);
    }
}

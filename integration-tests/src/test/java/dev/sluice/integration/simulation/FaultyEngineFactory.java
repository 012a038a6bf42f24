package dev.sluice.integration.simulation;

import dev.sluice.common.data.StoredValue;
import dev.sluice.replica.engine.Engine;
import dev.sluice.replica.engine.EngineFactory;
import dev.sluice.replica.engine.EngineSnapshot;
import dev.sluice.replica.engine.testing.InterceptedEngine;
import dev.sluice.replica.mutation.Change.Publish;
import dev.sluice.replica.mutation.Change.RowChange;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Engines with an injected bug: once per run, one engine mishandles one key at one decree. */
record FaultyEngineFactory(EngineFactory engines, BugTracker slips) implements EngineFactory {
    enum BugKind {
        ONE_OF_A_BATCH_OF_INCREMENTS_IS_DROPPED,
        A_VALUE_IS_WRONG,
        AN_EXPIRY_IS_WRONG,
        A_REMOVAL_IS_FORGOTTEN,
        A_ROW_OF_A_LOAD_IS_FORGOTTEN,
        A_ROW_OUTLIVES_ITS_REPLACEMENT
    }

    /** Records whether and at which decree the bug was triggered. */
    static final class BugTracker {
        private final BugKind slip;
        private long decree;

        BugTracker(BugKind slip) {
            this.slip = slip;
        }

        /** Returns 0 if the bug has not been triggered. */
        long decree() {
            return decree;
        }

        /** Returns the corrupted rows to apply instead of the given ones. */
        private List<RowChange> corrupted(Engine engine, List<RowChange> rows) {
            if (rows.isEmpty()) {
                return rows;
            }
            RowChange last = rows.get(rows.size() - 1);
            byte[] value = last.value();
            List<RowChange> others = rows.subList(0, rows.size() - 1);
            return switch (slip) {
                case ONE_OF_A_BATCH_OF_INCREMENTS_IS_DROPPED ->
                    value != null && Workload.isCounter(last.key()) && !others.isEmpty() ? others : rows;
                case A_VALUE_IS_WRONG -> value == null ? rows : with(others, last.key(), flipped(value));
                case AN_EXPIRY_IS_WRONG ->
                    value == null
                            ? rows
                            : with(
                                    others,
                                    last.key(),
                                    StoredValue.of(1, StoredValue.timetag(value), StoredValue.userData(value)));
                case A_REMOVAL_IS_FORGOTTEN ->
                    value == null && isUnexpired(engine.reader().get(last.key())) ? others : rows;
                default -> rows;
            };
        }

        /** An expired row is invisible anyway, so skipping its removal would be undetectable. */
        private static boolean isUnexpired(byte @Nullable [] value) {
            return value != null && StoredValue.expireTsSeconds(value) == 0;
        }

        private static byte[] flipped(byte[] value) {
            byte[] wrong = value.clone();
            wrong[wrong.length - 1] ^= 1;
            return wrong;
        }

        private static List<RowChange> with(List<RowChange> others, byte[] key, byte[] value) {
            List<RowChange> rows = new ArrayList<>(others);
            rows.add(new RowChange(key, value));
            return rows;
        }
    }

    @Override
    public Engine open(Path directory, boolean allowsBehind) {
        Engine engine = engines.open(directory, allowsBehind);
        if (!directory.endsWith("engine")) {
            return engine; // the copy of a kept epoch
        }
        Slipping slipping = new Slipping(engine, slips);
        return InterceptedEngine.of(engine, (role, method, arguments) -> {
            return switch (method.getName()) {
                case "apply" -> {
                    slipping.apply((Long) arguments[0], (Long) arguments[1], rows(arguments[2]));
                    yield null;
                }
                case "publish" -> {
                    slipping.publish(
                            (Long) arguments[0], (Long) arguments[1], (Publish) arguments[2], paths(arguments[3]));
                    yield null;
                }
                case "get" -> slipping.get((byte[]) arguments[0]);
                default -> method.invoke(role, arguments);
            };
        });
    }

    @SuppressWarnings("unchecked") // matches the method's signature
    private static List<RowChange> rows(Object argument) {
        return (List<RowChange>) argument;
    }

    @SuppressWarnings("unchecked") // matches the method's signature
    private static List<Path> paths(Object argument) {
        return (List<Path>) argument;
    }

    @Override
    public void close() {
        engines.close();
    }

    private static final class Slipping {
        private final Engine engine;
        private final BugTracker slips;
        /** A key that a publish failed to update, and its previous value. */
        private byte @Nullable [] wrongKey;

        private byte @Nullable [] wrongValue;

        private Slipping(Engine engine, BugTracker slips) {
            this.engine = engine;
            this.slips = slips;
        }

        @SuppressWarnings("ReferenceEquality")
        private void apply(long decree, long timeMs, List<RowChange> rows) {
            List<RowChange> applied = slips.decree == 0 ? slips.corrupted(engine, rows) : rows;
            engine.writer().apply(decree, timeMs, applied);
            // Record it only after the apply, during which the process may be killed and the change lost.
            if (applied != rows) {
                slips.decree = decree;
            }
        }

        private void publish(long decree, long timeMs, Publish publish, List<Path> staged) {
            NavigableMap<byte[], byte[]> before = unexpiredRows();
            engine.writer().publish(decree, timeMs, publish, staged);
            if (slips.decree > 0) {
                return;
            }
            NavigableMap<byte[], byte[]> after = unexpiredRows();
            Optional<byte[]> key = switch (slips.slip) {
                case A_ROW_OF_A_LOAD_IS_FORGOTTEN ->
                    after.keySet().stream()
                            .filter(each -> !Arrays.equals(before.get(each), after.get(each)))
                            .findFirst();
                case A_ROW_OUTLIVES_ITS_REPLACEMENT ->
                    before.keySet().stream()
                            .filter(each -> !after.containsKey(each))
                            .findFirst();
                default -> Optional.empty();
            };
            if (key.isPresent()) {
                wrongKey = key.get();
                wrongValue = before.get(wrongKey);
                slips.decree = decree;
            }
        }

        private NavigableMap<byte[], byte[]> unexpiredRows() {
            NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
            try (EngineSnapshot snapshot = engine.reader().snapshot();
                    EngineSnapshot.Cursor cursor = snapshot.cursor()) {
                for (cursor.seek(new byte[0]); cursor.isValid(); cursor.next()) {
                    if (StoredValue.expireTsSeconds(cursor.value()) == StoredValue.NEVER) {
                        rows.put(cursor.key(), cursor.value());
                    }
                }
            }
            return rows;
        }

        private byte @Nullable [] get(byte[] key) {
            return Arrays.equals(key, wrongKey) ? wrongValue : engine.reader().get(key);
        }
    }
}

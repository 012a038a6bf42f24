package dev.sluice.replica.history;

import dev.sluice.replica.history.Period.Fate;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/** The stored form of a {@link WriteLedger}: a sequence of big-endian longs. */
final class LedgerCodec {
    /** {@link Format10Periods} begin with a time, which is never negative. */
    private static final long MAGIC = -11;

    /** A fate is stored as its index. */
    private static final List<Fate> FATES = List.of(Fate.APPLIED, Fate.IN_EXPORT, Fate.DISCARDED, Fate.UNKNOWN);

    private LedgerCodec() {}

    static boolean isLedger(byte[] stored) {
        return ByteBuffer.wrap(stored).getLong() == MAGIC;
    }

    static byte[] encode(WriteLedger ledger) {
        LongStream.Builder out = LongStream.builder().add(MAGIC).add(ledger.lastPublish.kept());
        write(out, ledger.lastPublish.dropped());
        write(out, ledger.servedUntilMs, timeMs -> timeMs);
        for (Period each : ledger.periods) {
            out.add(each.generation()).add(each.startMs()).add(each.endMs());
            write(out, each.changes());
            write(out, each.fates(), FATES::indexOf);
        }
        long[] longs = out.build().toArray();
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * longs.length);
        bytes.asLongBuffer().put(longs);
        return bytes.array();
    }

    static WriteLedger decode(byte[] stored) {
        ByteBuffer in = ByteBuffer.wrap(stored).position(Long.BYTES);
        PublishCounts lastPublish = new PublishCounts(in.getLong(), readChanges(in));
        Map<Long, Long> servedUntilMs = readMap(in, timeMs -> timeMs);
        List<Period> periods = new ArrayList<>();
        while (in.hasRemaining()) {
            periods.add(new Period(
                    in.getLong(),
                    in.getLong(),
                    in.getLong(),
                    readChanges(in),
                    readMap(in, fate -> FATES.get((int) fate))));
        }
        return new WriteLedger(periods, servedUntilMs, lastPublish);
    }

    private static void write(LongStream.Builder out, Changes changes) {
        out.add(changes.writes()).add(changes.isCountIncomplete() ? 1 : 0);
        out.add(changes.lastWriteMs()).add(changes.lastGuardedMs()).add(changes.mergedRows());
    }

    private static Changes readChanges(ByteBuffer in) {
        return new Changes(in.getLong(), in.getLong() != 0, in.getLong(), in.getLong(), in.getLong());
    }

    private static <V> void write(LongStream.Builder out, Map<Long, V> map, ToLongFunction<V> encode) {
        out.add(map.size());
        new TreeMap<>(map).forEach((key, value) -> out.add(key).add(encode.applyAsLong(value)));
    }

    private static <V> Map<Long, V> readMap(ByteBuffer in, LongFunction<V> decode) {
        Map<Long, V> map = new HashMap<>();
        for (long left = in.getLong(); left > 0; left--) {
            map.put(in.getLong(), decode.apply(in.getLong()));
        }
        return map;
    }
}

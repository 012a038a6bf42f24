package dev.sluice.bulkload.table;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import java.lang.ref.Cleaner;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reuses native Zstandard contexts, which are too expensive to create for each block. An empty dictionary means none. */
final class ZstdContexts {
    /** Higher levels gain little on small blocks. */
    private static final int LEVEL = 1;

    /** Shorter matches in a dictionary are mostly accidental, and cost more than the digits that they replace. */
    private static final int DICTIONARY_MATCH_BYTES_MIN = 7;

    private static final int DOUBLE_FAST_STRATEGY = 2;
    private static final int HASH_TABLE_BITS = 13;

    /** Spark 3.5 provides a zstd-jni without these settings, so its files are about a tenth larger. */
    private static final boolean HAS_MATCH_SETTINGS = Arrays.stream(ZstdCompressCtx.class.getMethods())
            .anyMatch(method -> method.getName().equals("setMinMatch"));

    private static final Cleaner ENDED_THREADS = Cleaner.create();

    private static final Pool<ZstdCompressCtx> COMPRESSORS =
            new Pool<>(ZstdContexts::newCompressor, context -> context.close());
    private static final Pool<ZstdDecompressCtx> DECOMPRESSORS =
            new Pool<>(dictionary -> new ZstdDecompressCtx().loadDict(dictionary), context -> context.close());

    private ZstdContexts() {}

    /** Appends one frame to the target. */
    static void compress(byte[] block, int offset, int length, byte[] dictionary, ByteSink target) {
        int bound = Math.toIntExact(Zstd.compressBound(length));
        int at = target.extend(bound);
        target.cut(at
                + COMPRESSORS.ofThread(dictionary).compressByteArray(target.array(), at, bound, block, offset, length));
    }

    /** Overwrites the target, up to its length, and returns the number of bytes. */
    static int decompress(ByteSource frame, byte[] dictionary, ByteSink target) {
        return DECOMPRESSORS
                .ofThread(dictionary)
                .decompressByteArray(
                        target.array(), 0, target.length(), frame.array(), frame.position(), frame.remaining());
    }

    private static ZstdCompressCtx newCompressor(byte[] dictionary) {
        ZstdCompressCtx context = new ZstdCompressCtx().setLevel(LEVEL);
        if (dictionary.length > 0 && HAS_MATCH_SETTINGS) {
            context.setMinMatch(DICTIONARY_MATCH_BYTES_MIN)
                    .setStrategy(DOUBLE_FAST_STRATEGY)
                    .setHashLog(HASH_TABLE_BITS)
                    .setChainLog(HASH_TABLE_BITS);
        }
        return context.loadDict(dictionary);
    }

    /** Keeps the most recently used contexts, each for the dictionary array that it has loaded. A thread keeps its last, which needs no lock. */
    private static final class Pool<C> {
        /** Enough for a file on every core, and for the layers of a merge. */
        private static final int IDLE_MAX = 16 + Runtime.getRuntime().availableProcessors();

        private final Function<byte[], C> create;
        private final Consumer<C> close;
        private final List<byte[]> dictionaries = new ArrayList<>();
        private final List<C> contexts = new ArrayList<>();

        private final ThreadLocal<Held> held = ThreadLocal.withInitial(() -> {
            Held own = new Held();
            ENDED_THREADS.register(Thread.currentThread(), own::giveBack);
            return own;
        });

        private final class Held {
            byte[] dictionary = {};

            @Nullable
            C context;

            void giveBack() {
                if (context != null) {
                    release(dictionary, context);
                    context = null;
                }
            }
        }

        Pool(Function<byte[], C> create, Consumer<C> close) {
            this.create = create;
            this.close = close;
        }

        /** The context is valid until the thread's next call. */
        @SuppressWarnings("ReferenceEquality")
        C ofThread(byte[] dictionary) {
            Held own = held.get();
            C context = own.context;
            if (context == null || own.dictionary != dictionary) {
                own.giveBack();
                context = take(dictionary);
                own.dictionary = dictionary;
                own.context = context;
            }
            return context;
        }

        private synchronized C take(byte[] dictionary) {
            int index = dictionaries.lastIndexOf(dictionary);
            return index < 0 ? create.apply(dictionary) : remove(index);
        }

        private synchronized void release(byte[] dictionary, C context) {
            if (contexts.size() == IDLE_MAX) {
                close.accept(remove(0));
            }
            dictionaries.add(dictionary);
            contexts.add(context);
        }

        private C remove(int index) {
            dictionaries.remove(index);
            return contexts.remove(index);
        }
    }
}

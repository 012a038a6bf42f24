package dev.sluice.bulkload.table;

import com.github.luben.zstd.Zstd;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;

/** How a block is compressed. */
public enum Codec {
    NONE(0, "NoCompression") {
        @Override
        void compress(ByteSink block, ByteSink target) {
            target.put(block.array(), 0, block.length());
        }
    },
    LZ4(4, "LZ4") {
        @Override
        void compress(ByteSink block, ByteSink target) {
            LZ4Compressor compressor = Lz4.FACTORY.fastCompressor();
            int most = compressor.maxCompressedLength(block.length());
            int at = target.putVarint(block.length()).extend(most);
            target.cut(at + compressor.compress(block.array(), 0, block.length(), target.array(), at, most));
        }
    },
    ZSTD(7, "ZSTD") {
        @Override
        void compress(ByteSink block, ByteSink target) {
            byte[] frame = Zstd.compress(block.toArray());
            target.putVarint(block.length()).put(frame, 0, frame.length);
        }
    };

    /** As it stands behind a block. */
    final int number;

    /** As it stands in the properties. */
    final String property;

    Codec(int number, String property) {
        this.number = number;
        this.property = property;
    }

    /** Adds the block to the target as it is stored. */
    abstract void compress(ByteSink block, ByteSink target);

    /** Native where the library has a build for this machine, else in Java. */
    static final class Lz4 {
        static final LZ4Factory FACTORY = LZ4Factory.fastestInstance();

        private Lz4() {}
    }
}

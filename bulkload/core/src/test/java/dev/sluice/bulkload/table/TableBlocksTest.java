package dev.sluice.bulkload.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.SstFileWriter;

final class TableBlocksTest {
    private static final int ROWS = 200;

    @Test
    void walksAnIndexThatRocksDbMarksAsUniform(@TempDir Path directory) throws Exception {
        RocksDB.loadLibrary();
        Path file = directory.resolve("uniform.sst");
        try (EnvOptions environment = new EnvOptions();
                Options options = new Options().setTableFormatConfig(new BlockBasedTableConfig().setFormatVersion(5));
                SstFileWriter writer = new SstFileWriter(environment, options)) {
            writer.open(file.toString());
            for (long row = 0; row < ROWS; row++) {
                // Each value fills a block.
                writer.put(ByteBuffer.allocate(Long.BYTES).putLong(row).array(), new byte[5_000]);
            }
            writer.finish();
        }

        int count = 0;
        try (FileChannel channel = FileChannel.open(file)) {
            TableBlocks blocks = new TableBlocks(channel::read, channel.size());
            while (blocks.next()) {
                count++;
            }
        }

        assertThat(count).isEqualTo(ROWS);
    }
}

package dev.sluice.benchmarks.hbase;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hbase.KeyValue;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.ColumnFamilyDescriptorBuilder;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.Result;
import org.apache.hadoop.hbase.client.ResultScanner;
import org.apache.hadoop.hbase.client.Scan;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.client.TableDescriptorBuilder;
import org.apache.hadoop.hbase.io.hfile.CacheConfig;
import org.apache.hadoop.hbase.io.hfile.HFileContext;
import org.apache.hadoop.hbase.io.hfile.HFileContextBuilder;
import org.apache.hadoop.hbase.regionserver.BloomType;
import org.apache.hadoop.hbase.regionserver.HStoreFile;
import org.apache.hadoop.hbase.regionserver.StoreFileWriter;
import org.apache.hadoop.hbase.regionserver.StoreUtils;
import org.apache.hadoop.hbase.tool.BulkLoadHFiles;
import org.apache.hadoop.hbase.util.Bytes;

/** The steps of one bulk load into a new table with 8 regions, one column, row Bloom filters and no compression. */
record HBaseLoad(HBaseCluster cluster, TableName table, MappedRows rows) {
    private static final int REGIONS = 8;
    private static final long PREFIXES_PER_REGION = (1L << 32) / REGIONS;
    private static final byte[] FAMILY = Bytes.toBytes("f");
    private static final byte[] COLUMN = Bytes.toBytes("v");

    void createTable() throws IOException {
        byte[][] splits = IntStream.range(1, REGIONS)
                .mapToObj(region -> Bytes.toBytes(Long.toHexString(region * PREFIXES_PER_REGION)))
                .toArray(byte[][]::new);
        try (Admin admin = cluster.connection().getAdmin()) {
            admin.createTable(
                    TableDescriptorBuilder.newBuilder(table)
                            .setColumnFamily(ColumnFamilyDescriptorBuilder.of(FAMILY))
                            .build(),
                    splits);
        }
    }

    /** Sorts the rows, and writes one HFile per region to HDFS, as HFileOutputFormat2 would but without MapReduce. */
    void build() throws InterruptedException, ExecutionException {
        int[] order = rows.sorted();
        int[] sizes = new int[REGIONS];
        for (int row = 0; row < rows.count(); row++) {
            sizes[regionOf(row)]++;
        }
        List<Callable<Path>> writers = new ArrayList<>();
        int from = 0;
        for (int size : sizes) {
            int[] region = Arrays.copyOfRange(order, from, from + size);
            from += size;
            if (size > 0) {
                writers.add(() -> write(region));
            }
        }
        ExecutorService threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        try {
            for (Future<Path> writer : threads.invokeAll(writers)) {
                writer.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private Path write(int[] region) throws IOException {
        Configuration configuration = cluster.configuration();
        long now = System.currentTimeMillis();
        HFileContext context = new HFileContextBuilder()
                .withChecksumType(StoreUtils.getChecksumType(configuration))
                .withBytesPerCheckSum(StoreUtils.getBytesPerChecksum(configuration))
                .withColumnFamily(FAMILY)
                .withTableName(table.getName())
                .withCreateTime(now)
                .build();
        StoreFileWriter writer = new StoreFileWriter.Builder(configuration, CacheConfig.DISABLED, cluster.files())
                .withOutputDir(familyDirectory())
                .withBloomType(BloomType.ROW)
                .withFileContext(context)
                .build();
        byte[] buffer = rows.newValueBuffer();
        for (int row : region) {
            writer.append(new KeyValue(rows.key(row), FAMILY, COLUMN, now, rows.value(row, buffer)));
        }
        writer.appendFileInfo(HStoreFile.BULKLOAD_TIME_KEY, Bytes.toBytes(now));
        writer.appendFileInfo(HStoreFile.BULKLOAD_TASK_KEY, table.getName());
        writer.appendFileInfo(HStoreFile.MAJOR_COMPACTION_KEY, Bytes.toBytes(true));
        writer.appendFileInfo(HStoreFile.EXCLUDE_FROM_MINOR_COMPACTION_KEY, Bytes.toBytes(false));
        writer.appendTrackedTimestampsToMetadata();
        writer.close();
        return writer.getPath();
    }

    List<FileStatus> builtFiles() throws IOException {
        return List.of(cluster.files().listStatus(familyDirectory()));
    }

    /** Loads the built files, and reads a row of each region. */
    void load() throws IOException {
        BulkLoadHFiles.create(cluster.configuration())
                .bulkLoad(table, familyDirectory().getParent());
        try (Table client = cluster.connection().getTable(table)) {
            Set<Integer> regions = new HashSet<>();
            for (int row = 0; row < rows.count() && regions.size() < REGIONS; row++) {
                if (regions.add(regionOf(row))) {
                    require(row, client.get(new Get(rows.key(row))));
                }
            }
        }
    }

    /** Compares the whole table with the input. */
    void verify() throws IOException {
        int count = 0;
        try (Table client = cluster.connection().getTable(table);
                ResultScanner results = client.getScanner(new Scan().setCacheBlocks(false))) {
            for (Result result : results) {
                require(MappedRows.numberOf(result.getRow()), result);
                count++;
            }
        }
        if (count != rows.count()) {
            throw new IOException("the table " + table + " has " + count + " rows, expected " + rows.count());
        }
    }

    private void require(int row, Result result) throws IOException {
        if (!Arrays.equals(result.getValue(FAMILY, COLUMN), rows.value(row, rows.newValueBuffer()))) {
            throw new IOException("row " + row + " of the table " + table + " is missing or differs from the input");
        }
    }

    private int regionOf(int row) {
        return (int) (rows.keyPrefix(row) / PREFIXES_PER_REGION);
    }

    private Path familyDirectory() {
        return new Path("/bulk/" + table, Bytes.toString(FAMILY));
    }
}

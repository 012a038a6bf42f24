package dev.sluice.bulkload.spark;

import dev.sluice.bulkload.fileset.TableFacts;
import dev.sluice.bulkload.write.BuildName;
import java.io.IOException;
import java.security.PrivateKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.execution.SQLExecution;
import org.apache.spark.sql.functions;
import org.apache.spark.util.CollectionAccumulator;
import org.apache.spark.util.SerializableConfiguration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Function0;
import scala.Option;

/**
 * The Spark job that writes a set. Shuffles and sorts the rows by partition, writes each partition in one task, and publishes the set once
 * all tasks have succeeded.
 */
final class FileSetWriteJob {
    private static final Logger LOG = LoggerFactory.getLogger(FileSetWriteJob.class);

    private FileSetWriteJob() {}

    static void run(FileSetDirectory set, Configuration conf, WriteOptions options, SaveMode mode, InputColumns columns)
            throws IOException {
        long nowWallMs = System.currentTimeMillis();
        String jobPrefix = BuildName.of(nowWallMs) + "-";
        Optional<PrivateKey> signingKey = options.readSigningKey();
        try (FileSetCommit commit =
                new FileSetCommit(set, jobPrefix, options, signingKey, mode != SaveMode.Overwrite, nowWallMs)) {
            Map<Integer, WrittenPartition> written =
                    asActionOf(columns.selected(), () -> write(set, conf, options, jobPrefix, nowWallMs, columns));
            commit.publish(written);
            LOG.info(
                    "{}: wrote {} rows, {} files, {} bytes; skipped {} records with duplicate keys{}",
                    set.location(),
                    written.values().stream().mapToLong(WrittenPartition::rows).sum(),
                    written.values().stream()
                            .mapToInt(partition -> partition.manifest().files().size())
                            .sum(),
                    written.values().stream()
                            .mapToLong(partition -> partition.manifest().totalBytes())
                            .sum(),
                    written.values().stream()
                            .mapToLong(WrittenPartition::duplicates)
                            .sum(),
                    written.values().stream()
                            .map(WrittenPartition::duplicateKeys)
                            .filter(keys -> !keys.isEmpty())
                            .findFirst()
                            .map(keys -> ", such as " + keys)
                            .orElse(""));
        }
    }

    /** Spark gives a query's metrics to observations and listeners only when a named SQL execution of that query ends. */
    static <T> T asActionOf(Dataset<Row> query, Function0<T> work) {
        return SQLExecution.withNewExecutionId(query.queryExecution(), Option.apply("sluice"), work);
    }

    private static Map<Integer, WrittenPartition> write(
            FileSetDirectory set,
            Configuration conf,
            WriteOptions options,
            String jobPrefix,
            long nowWallMs,
            InputColumns columns) {
        Dataset<Row> data = columns.selected();
        CollectionAccumulator<List<String>> keyWarnings =
                data.sparkSession().sparkContext().collectionAccumulator();
        StoredRowEncoder storedRows =
                new StoredRowEncoder(ShuffleKeys.of(options.partitions()), nowWallMs, columns, keyWarnings);
        // Sorting by value too makes the choice among duplicate keys independent of input order.
        Dataset<Row> sorted = data.sparkSession()
                .createDataFrame(
                        data.queryExecution().toRdd().toJavaRDD().mapPartitions(storedRows), StoredRowEncoder.SCHEMA)
                .repartition(options.partitions(), functions.col(StoredRowEncoder.ROUTE))
                .sortWithinPartitions(StoredRowEncoder.PREFIX, StoredRowEncoder.KEY, StoredRowEncoder.VALUE);
        Broadcast<SerializableConfiguration> sharedConf = JavaSparkContext.fromSparkContext(
                        data.sparkSession().sparkContext())
                .broadcast(new SerializableConfiguration(conf));
        List<Row> results;
        try {
            results = sorted.queryExecution()
                    .toRdd()
                    .toJavaRDD()
                    .mapPartitions(new TaskWriter(
                            set.location(), jobPrefix, options, columns.fieldNames(), nowWallMs, sharedConf))
                    .collect();
        } finally {
            sharedConf.destroy();
        }
        Map<Integer, WrittenPartition> written = new HashMap<>();
        for (Row result : results) {
            WrittenPartition partition = WrittenPartition.of(result);
            if (written.put(partition.partition(), partition) != null) {
                throw new IllegalStateException("partition " + partition.partition() + " was written by two tasks");
            }
        }
        List<String> warnings = new ArrayList<>(columns.warnings());
        // The examples of one task suffice.
        keyWarnings.value().stream().max(Comparator.comparingInt(List::size)).ifPresent(warnings::addAll);
        TableFacts.ofSet(written.values().stream()
                        .map(WrittenPartition::manifest)
                        .toList())
                .flatMap(TableFacts::findNullFields)
                .ifPresent(warnings::add);
        warnings.forEach(warning -> LOG.warn("{}: {}", set.location(), warning));
        return written;
    }
}

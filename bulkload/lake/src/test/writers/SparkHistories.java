import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.VariantVal;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Writes Delta and Iceberg tables with random histories, and cases.json with what Spark reads from them.
 * Arguments: directory, first seed, number of seeds.
 */
public final class SparkHistories {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<Map<String, Object>> CASES = new ArrayList<>();
    private static final String COLUMNS = " (id BIGINT, text STRING, day DATE, at TIMESTAMP, flag BOOLEAN,"
            + " price DECIMAL(5, 2), bytes BINARY, small INT, single FLOAT, born DATE, seen TIMESTAMP, local TIMESTAMP_NTZ,"
            + " point STRUCT<x: INT, y: STRING>, items ARRAY<STRUCT<n: INT>>, tags MAP<STRING, STRUCT<a: FLOAT, b: INT>>) ";
    private static SparkSession spark;

    private final Random random;
    private final Path directory;
    private final boolean isDelta;
    private final String table;
    private int rows;

    private SparkHistories(Path directory, boolean isDelta, long seed) {
        this.random = new Random(seed * 7919);
        this.directory = directory;
        this.isDelta = isDelta;
        this.table = isDelta ? "delta.`" + directory + "`" : "lake.db." + directory.getFileName();
    }

    public static void main(String[] args) throws Exception {
        Path root = Path.of(args[0]);
        spark = SparkSession.builder()
                .master("local[1]")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.ui.enabled", "false")
                .config("spark.log.level", "ERROR")
                .config("spark.sql.shuffle.partitions", "1")
                .config("spark.sql.adaptive.enabled", "false")
                .config("spark.sql.parquet.enableVectorizedReader", "false")
                .config("spark.sql.codegen.wholeStage", "false")
                .config("spark.sql.codegen.factoryMode", "NO_CODEGEN")
                .config("spark.sql.session.timeZone", "UTC")
                .config("spark.sql.datetime.java8API.enabled", "true")
                .config("spark.databricks.delta.snapshotPartitions", "1")
                .config("spark.sql.extensions", "io.delta.sql.DeltaSparkSessionExtension,"
                        + "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions")
                .config("spark.sql.catalog.spark_catalog", "org.apache.spark.sql.delta.catalog.DeltaCatalog")
                .config("spark.sql.catalog.lake", "org.apache.iceberg.spark.SparkCatalog")
                .config("spark.sql.catalog.lake.type", "hadoop")
                .config("spark.sql.catalog.lake.cache-enabled", "false")
                .config("spark.sql.catalog.lake.warehouse", root.toString())
                .getOrCreate();
        long first = Long.parseLong(args[1]);
        for (long seed = first; seed < first + Long.parseLong(args[2]); seed++) {
            new SparkHistories(root.resolve("db/iceberg" + seed), false, seed).iceberg(seed % 2 == 0);
            new SparkHistories(root.resolve("delta " + seed), true, seed).delta(seed % 2 == 0);
        }
        JSON.writeValue(root.resolve("cases.json").toFile(), CASES);
        spark.stop();
    }

    private void delta(boolean isEven) throws Exception {
        run("CREATE TABLE $t" + COLUMNS + "USING delta PARTITIONED BY (text, day, at, flag, price, bytes) TBLPROPERTIES ("
                + "delta.enableDeletionVectors = true, delta.enableTypeWidening = true, delta.checkpointInterval = 11, "
                + "delta.dataSkippingNumIndexedCols = 1, 'delta.feature.variantType' = 'supported', "
                + (isEven ? "delta.columnMapping.mode = 'name', delta.checkpointPolicy = 'v2')" : "delta.columnMapping.mode = 'id')"));
        evolve(
                "ALTER TABLE $t ALTER COLUMN small TYPE " + (isEven ? "DECIMAL(14, 3)" : "DOUBLE"),
                "ALTER TABLE $t ALTER COLUMN born TYPE TIMESTAMP_NTZ",
                "ALTER TABLE $t ADD COLUMN document VARIANT");
    }

    private void iceberg(boolean isEven) throws Exception {
        run("CREATE TABLE $t" + COLUMNS + "USING iceberg PARTITIONED BY (text, day, at, flag, price, bytes, small, days(seen)) "
                + "TBLPROPERTIES ('format-version' = 2, 'write.delete.mode' = 'merge-on-read', 'write.update.mode' = 'merge-on-read', "
                + "'read.parquet.vectorization.enabled' = false, 'write.delete.granularity' = '" + (isEven ? "partition" : "file") + "')");
        evolve(
                "ALTER TABLE $t ALTER COLUMN small TYPE BIGINT; ALTER TABLE $t ALTER COLUMN price TYPE DECIMAL(20, 2)",
                "ALTER TABLE $t DROP PARTITION FIELD text; ALTER TABLE $t ADD PARTITION FIELD bucket(2, id); insert",
                "DELETE FROM $t WHERE id % 7 = 1; check; ALTER TABLE $t SET TBLPROPERTIES ('format-version' = 3)");
        expect("", Map.of("seen_day", List.of("1969-12-31")), "to_date(seen) = '1969-12-31'");
    }

    private void evolve(String... ownSteps) throws Exception {
        List<String> steps = new ArrayList<>(List.of(ownSteps));
        Collections.addAll(
                steps,
                "insert",
                "DELETE FROM $t WHERE id % 5 = " + random.nextInt(5) + "; check",
                "ALTER TABLE $t RENAME COLUMN flag TO active",
                "ALTER TABLE $t RENAME COLUMN tags.value.b TO c",
                "ALTER TABLE $t ALTER COLUMN single TYPE DOUBLE",
                "ALTER TABLE $t ADD COLUMNS (items.element.m STRING, extra MAP<STRING, INT>)",
                "ALTER TABLE $t DROP COLUMNS (local, point.x); ALTER TABLE $t ADD COLUMNS (local STRING, point.x INT)");
        Collections.shuffle(steps, random);
        run("insert; " + String.join("; ", steps) + "; insert; UPDATE $t SET id = -id WHERE id % 11 = 3");
        expect("", Map.of(), "true");
        expect("", Map.of("day", List.of("1969-12-31", "")), "day = '1969-12-31' OR day IS NULL");
    }

    private void run(String steps) throws Exception {
        for (String step : steps.split("; ")) {
            System.out.println(table + ": " + step);
            switch (step) {
                case "insert" -> insert();
                case "check" -> {
                    String query = isDelta ? "DESCRIBE HISTORY $t LIMIT 1" : "SELECT snapshot_id FROM $t.refs";
                    expect(spark.sql(query.replace("$t", table)).first().get(0).toString(), Map.of(), "true");
                }
                default -> spark.sql(step.replace("$t", table));
            }
        }
    }

    private void insert() {
        StringJoiner values = new StringJoiner(", ");
        for (StructField field : spark.table(table).schema().fields()) {
            values.add(field.name().equals("id") ? "id" : value(field.dataType(), 3));
        }
        int from = rows;
        rows += 50 + random.nextInt(900);
        spark.sql("INSERT INTO " + table + " SELECT " + values + " FROM range(" + from + ", " + rows + ")");
    }

    /** An expression that repeats after some rows, of which one is null. Columns have a short period, to keep partitions few. */
    private String value(DataType type, int period) {
        boolean isNested = type instanceof StructType || type instanceof ArrayType || type instanceof MapType;
        String n = "CAST((id + " + random.nextInt(60) + ") % " + (isNested ? period + 1 : period) + " AS INT)";
        String value;
        if (type instanceof StructType struct) {
            StringJoiner fields = new StringJoiner(", ", "struct(", ")");
            for (StructField field : struct.fields()) {
                fields.add(value(field.dataType(), period + 2));
            }
            value = fields.toString();
        } else if (type instanceof ArrayType array) {
            value = "slice(array(" + value(array.elementType(), 4) + ", " + value(array.elementType(), 6) + "), 1, " + n + " - 1)";
        } else if (type instanceof MapType map) {
            value = "map('k', " + value(map.valueType(), 4) + ", 'l', " + value(map.valueType(), 6) + ")";
        } else {
            value = switch (type.typeName()) {
                case "string" -> "concat('a b+%20/=:#?', " + n + ")";
                case "binary" -> "concat('b', " + n + ")";
                case "boolean" -> n + " = 1";
                case "date" -> "date_add('1969-12-30', " + n + ")";
                case "timestamp", "timestamp_ntz" -> "timestamp_micros(" + n + " * 90000123450 - 100000000000)";
                case "variant" -> "parse_json(concat('{\"v\":[', " + n + ", ']}'))";
                default -> n + " * 2.3 - 3.4";
            };
        }
        return "CAST(IF(" + n + " = 0, NULL, " + value + ") AS " + type.sql() + ")";
    }

    private void expect(String snapshot, Map<String, List<String>> filter, String condition) throws Exception {
        List<String> expected = new ArrayList<>();
        for (Row row : spark.table(table).where(condition).collectAsList()) {
            expected.add(JSON.writeValueAsString(stored(row)));
        }
        CASES.add(Map.of("table", directory.toString(), "snapshot", snapshot, "filter", filter, "rows", expected));
    }

    /** The form that docs/reference/input-formats.md specifies. */
    private static Object stored(Object value) throws Exception {
        Map<Object, Object> fields = new LinkedHashMap<>();
        if (value instanceof Row row) {
            for (String name : row.schema().fieldNames()) {
                fields.put(name, stored(row.getAs(name)));
            }
            return fields;
        } else if (value instanceof scala.collection.Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : CollectionConverters.asJava(map).entrySet()) {
                fields.put(entry.getKey(), stored(entry.getValue()));
            }
            return fields;
        } else if (value instanceof scala.collection.Seq<?> list) {
            List<Object> elements = new ArrayList<>();
            for (Object element : CollectionConverters.asJava(list)) {
                elements.add(stored(element));
            }
            return elements;
        } else if (value instanceof Instant instant) {
            return stored(LocalDateTime.ofInstant(instant, ZoneOffset.UTC)) + "+00";
        } else if (value instanceof LocalDateTime time) {
            return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(time).replace('T', ' ');
        } else if (value instanceof byte[] bytes) {
            return new String(bytes, StandardCharsets.US_ASCII);
        } else if (value instanceof VariantVal variant) {
            return JSON.readTree(variant.toString());
        }
        return value == null || value instanceof Number || value instanceof Boolean ? value : value.toString();
    }
}

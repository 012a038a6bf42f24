package dev.sluice.bulkload.input.lake;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** The service that the lake plugin provides. Errors name the table. */
public interface LakeFormats {
    /** Ends the message about a table that cannot be read exactly. */
    String SPARK_REMEDY =
            "read the table with Spark, and write the file set with Sluice's Spark connector (docs/spark.md)";

    LakeSnapshot delta(Path directory, LakeRequest request) throws IOException;

    LakeSnapshot iceberg(Path directoryOrMetadataFile, LakeRequest request) throws IOException;

    /** Asks a REST catalog, with the properties of Iceberg's client, for a table such as {@code gold.users}. */
    LakeSnapshot icebergInCatalog(String table, Map<String, String> catalog, LakeRequest request) throws IOException;
}

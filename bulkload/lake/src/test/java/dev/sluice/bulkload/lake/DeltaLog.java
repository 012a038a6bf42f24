package dev.sluice.bulkload.lake;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** Writes a Delta log action by action, for what no library would write. JSON is given with single quotes. */
final class DeltaLog {
    private final Path table;
    private int version;

    DeltaLog(Path table) {
        this.table = table;
    }

    static String protocol(String features) {
        return "{'protocol':{'minReaderVersion':3,'minWriterVersion':7,'readerFeatures':[" + features
                + "],'writerFeatures':[" + features + "]}}";
    }

    static String metadata(String mapping, String partitions, String... fields) {
        return "{'metaData':{'id':'t','format':{'provider':'parquet','options':{}},'schemaString':'"
                + struct(fields).replace("'", "\\'") + "','partitionColumns':[" + partitions
                + "],'configuration':{'delta.columnMapping.mode':'" + mapping + "'}}}";
    }

    static String struct(String... fields) {
        return "{'type':'struct','fields':[" + String.join(",", fields) + "]}";
    }

    static String field(int id, String name, String type) {
        return "{'name':'" + name + "','type':" + (type.startsWith("{") ? type : "'" + type + "'")
                + ",'nullable':true,'metadata':{'delta.columnMapping.id':" + id
                + ",'delta.columnMapping.physicalName':'col" + id + "'}}";
    }

    static String add(String path, String partitionValues) {
        return "{'add':{'path':'" + path + "','partitionValues':{" + partitionValues
                + "},'size':0,'modificationTime':1,'dataChange':true}}";
    }

    void commit(String... actions) throws IOException {
        Path log = Files.createDirectories(table.resolve("_delta_log"));
        Files.writeString(
                log.resolve(String.format(Locale.ROOT, "%020d.json", version++)),
                String.join("\n", actions).replace('\'', '"'));
    }
}

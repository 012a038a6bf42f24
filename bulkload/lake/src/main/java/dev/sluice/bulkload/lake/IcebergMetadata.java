package dev.sluice.bulkload.lake;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.bulkload.input.lake.LakeTables;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.iceberg.BaseTable;
import org.apache.iceberg.CatalogProperties;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableMetadataParser;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.catalog.SessionCatalog;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.rest.HTTPClient;
import org.apache.iceberg.rest.RESTSessionCatalog;
import org.apache.iceberg.rest.RESTUtil;
import org.jspecify.annotations.Nullable;

/** Finds the current metadata of an Iceberg table. The newest file is never assumed to be current: its commit may have failed. */
final class IcebergMetadata {
    private static final List<String> EXTENSIONS = List.of(".metadata.json", ".gz.metadata.json", ".metadata.json.gz");
    private static final int HINT_BYTES_MAX = 256;
    private static final Pattern SECRET_PROPERTY =
            Pattern.compile("(?i)token$|credential|password|secret|^header\\.|token-type:");

    private IcebergMetadata() {}

    static TableMetadata at(Path input, TableFiles files) throws IOException {
        Path file = Files.isDirectory(input) ? hinted(input.resolve(LakeTables.VERSION_HINT)) : input.toRealPath();
        TableMetadata metadata = TableMetadataParser.read(new IcebergFileIo.Input(files, file, file.toString()));
        // Iceberg records absolute locations. A copy must be read itself, even if the original still exists.
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        String standard = metadata.location() + "/metadata";
        if (directory.endsWith("metadata")
                && TableFiles.isBelow(metadata.property(TableProperties.WRITE_METADATA_LOCATION, standard), standard)) {
            files.relocate(metadata.location(), Objects.requireNonNull(directory.getParent()));
        }
        return metadata;
    }

    @SuppressWarnings("UnusedException") // The catalog's reply may quote a secret.
    static TableMetadata inCatalog(String name, Map<String, String> given, TableFiles files) throws IOException {
        Map<String, String> properties = new HashMap<>(
                Map.of("rest.client.connection-timeout-ms", "10000", "rest.client.socket-timeout-ms", "60000"));
        properties.putAll(given);
        Table table;
        try (RESTSessionCatalog catalog = new RESTSessionCatalog(
                config -> HTTPClient.builder(config)
                        .uri(config.get(CatalogProperties.URI))
                        .withHeaders(RESTUtil.configHeaders(config))
                        .build(),
                (session, config) -> new IcebergFileIo(files))) {
            // The library fetches older snapshots lazily otherwise.
            properties.put("snapshot-loading-mode", "all");
            catalog.initialize("catalog", properties);
            table = catalog.loadTable(SessionCatalog.SessionContext.createEmpty(), TableIdentifier.parse(name));
        } catch (RuntimeException e) {
            throw new IOException("cannot be loaded from the catalog at " + given.get(CatalogProperties.URI) + ": "
                    + withoutSecrets(Failures.describe(e), given)
                    + "; check the name (namespace.table), --catalog and --catalog-config");
        }
        if (table.getClass() != BaseTable.class) {
            throw Failures.unsupported("is a metadata table or needs scan planning by its catalog");
        }
        TableMetadata metadata = ((BaseTable) table).operations().current();
        // This makes it a remote table if it is one.
        files.relocate(
                metadata.location(),
                files.resolve(metadata.location() + "/metadata").resolveSibling(""));
        return metadata;
    }

    private static String withoutSecrets(String message, Map<String, String> properties) {
        String shown = message;
        for (Map.Entry<String, String> property : properties.entrySet()) {
            // The secret follows a client id or an authorization scheme.
            String secret = property.getValue().replaceFirst("^[^: ]*[: ]", "");
            if (SECRET_PROPERTY.matcher(property.getKey()).find() && !secret.isEmpty()) {
                shown = shown.replace(secret, "***");
            }
        }
        return shown;
    }

    private static Path hinted(Path hintFile) throws IOException {
        String hint;
        try (InputStream in = Files.newInputStream(hintFile)) {
            hint = new String(in.readNBytes(HINT_BYTES_MAX), UTF_8).strip();
        }
        Path current = null;
        if (hint.matches("[0-9]{1,18}")) {
            // Here, creating the next numbered file is the commit, and the hint follows later.
            long version = Long.parseLong(hint);
            for (Path next; (next = sibling(hintFile, "v" + version)) != null; version++) {
                current = next;
            }
        }
        if (current == null && hint.matches("[\\w.-]+")) {
            current = sibling(hintFile, hint.replaceFirst("\\.metadata\\.json(\\.gz)?$", ""));
        }
        if (current == null) {
            throw new IOException("has no metadata file for the version hint '" + hint
                    + "': give its current metadata file as the input");
        }
        return current;
    }

    /** A file that cannot be looked up is an error, because an older snapshot would be loaded otherwise. */
    private static @Nullable Path sibling(Path hintFile, String stem) throws IOException {
        for (String extension : EXTENSIONS) {
            Path file = hintFile.resolveSibling(stem + extension);
            if (!Files.notExists(file)) {
                var unused = Files.size(file);
                return file;
            }
        }
        return null;
    }
}

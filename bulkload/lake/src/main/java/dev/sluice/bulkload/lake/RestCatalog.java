package dev.sluice.bulkload.lake;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import dev.sluice.bulkload.store.BlockStoreException;
import dev.sluice.bulkload.store.BlockStoreException.Kind;
import dev.sluice.common.time.SystemClock;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.iceberg.BaseTable;
import org.apache.iceberg.CatalogProperties;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.catalog.SessionCatalog;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.exceptions.BadRequestException;
import org.apache.iceberg.exceptions.ForbiddenException;
import org.apache.iceberg.exceptions.NoSuchNamespaceException;
import org.apache.iceberg.exceptions.NoSuchTableException;
import org.apache.iceberg.exceptions.NotAuthorizedException;
import org.apache.iceberg.rest.HTTPClient;
import org.apache.iceberg.rest.RESTSerializers;
import org.apache.iceberg.rest.RESTSessionCatalog;
import org.apache.iceberg.rest.RESTUtil;
import org.apache.iceberg.rest.responses.LoadTableResponse;
import org.apache.iceberg.rest.responses.LoadTableResponseParser;
import org.apache.iceberg.util.EnvironmentUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A session with an Iceberg REST catalog, for one table. Not thread-safe. */
final class RestCatalog implements CatalogAccess.Source {
    static final String DELEGATION = "header.X-Iceberg-Access-Delegation";
    private static final Pattern SECRET_PROPERTY =
            Pattern.compile("(?i)token$|credential|password|secret|^header\\.|token-type:");

    /** AWS quotes the request whose signature it rejects, and the library quotes JSON that it cannot parse. */
    private static final Pattern QUOTED_SECRET =
            Pattern.compile("(?i)(x-amz-security-token:|(?:token|secret-access-key)\":\")[^\\s\"\\\\]+");

    private static final Logger LOG = LoggerFactory.getLogger(RestCatalog.class);

    private final String name;
    private final Map<String, String> given;
    private final RESTSessionCatalog catalog;

    // From the latest response.
    private Map<String, Map<String, String>> storage = Map.of();
    private boolean isRestricted;

    private RestCatalog(String name, Map<String, String> given, TableFiles files) {
        this.name = name;
        this.given = given;
        ObjectMapper json = new ObjectMapper();
        RESTSerializers.registerAll(json);
        json.registerModule(
                new SimpleModule("responses").addDeserializer(LoadTableResponse.class, new ResponseReader()));
        this.catalog = new RESTSessionCatalog(
                config -> HTTPClient.builder(config)
                        .uri(config.get(CatalogProperties.URI))
                        .withHeaders(RESTUtil.configHeaders(config))
                        .withObjectMapper(json)
                        .build(),
                (session, config) -> new IcebergFileIo(files));
    }

    /** Returns the table's current metadata, and hands the session to {@code files}. */
    static TableMetadata open(String name, Map<String, String> given, TableFiles files) throws IOException {
        Map<String, String> properties = new HashMap<>(
                Map.of("rest.client.connection-timeout-ms", "10000", "rest.client.socket-timeout-ms", "60000"));
        properties.putAll(given);
        // The library fetches older snapshots lazily otherwise.
        properties.put("snapshot-loading-mode", "all");
        // Each renewal of the credentials would cache another copy of the metadata.
        properties.put("rest-table-cache.max-entries", "0");
        if (given.keySet().stream().noneMatch(DELEGATION::equalsIgnoreCase)) {
            try {
                return new RestCatalog(name, given, files)
                        .start(RESTUtil.merge(properties, Map.of(DELEGATION, "vended-credentials")), files);
            } catch (BlockStoreException e) {
                if (!e.isDenied()) {
                    throw e;
                }
                // A catalog may show a table to a user who has to bring credentials for its files.
                LOG.warn("asking again without vended credentials, because {} {}", name, e.getMessage());
            }
        }
        properties.entrySet().removeIf(RestCatalog::isEmptyDelegation);
        return new RestCatalog(name, given, files).start(properties, files);
    }

    private static boolean isEmptyDelegation(Map.Entry<String, String> property) {
        return property.getKey().equalsIgnoreCase(DELEGATION)
                && property.getValue().isBlank();
    }

    private boolean declinesVendedKeys() {
        return given.entrySet().stream().anyMatch(RestCatalog::isEmptyDelegation);
    }

    @Override
    public boolean isUsersKey(String keyId) {
        return keyId.equals(EnvironmentUtil.resolveAll(given).get(CatalogAccess.KEY_ID));
    }

    private TableMetadata start(Map<String, String> properties, TableFiles files) throws IOException {
        TableMetadata metadata;
        try {
            try {
                catalog.initialize("catalog", properties);
            } catch (RuntimeException e) {
                throw explain(e);
            }
            metadata = load();
        } catch (BlockStoreException e) {
            try (catalog) {
                throw e;
            }
        }
        files.useCatalog(new CatalogAccess(this, storage, new SystemClock()::wallMs), metadata.location());
        return metadata;
    }

    /** Loads the table again, because not every catalog has the endpoint for credentials alone. */
    @Override
    public Map<String, Map<String, String>> fetch() throws BlockStoreException {
        var _ = load();
        return storage;
    }

    private TableMetadata load() throws BlockStoreException {
        Table table;
        try {
            // A new context has no cached table, for which the catalog would send no credentials.
            table = catalog.loadTable(SessionCatalog.SessionContext.createEmpty(), TableIdentifier.parse(name));
        } catch (RuntimeException e) {
            throw explain(e);
        }
        if (isRestricted) {
            throw new BlockStoreException(
                    Kind.PERMANENT,
                    "has read-restrictions (a row filter or column masks), which Sluice cannot apply: export the permitted rows with a query engine, or use a principal that may read the whole table");
        }
        if (table.getClass() != BaseTable.class) {
            throw new BlockStoreException(
                    Kind.PERMANENT,
                    Failures.describe(
                            Failures.unsupported("is a metadata table or needs scan planning by its catalog")));
        }
        return ((BaseTable) table).operations().current();
    }

    /** Omits the cause, which may quote a secret. */
    private BlockStoreException explain(RuntimeException e) {
        String reason = QUOTED_SECRET.matcher(Failures.describe(e)).replaceAll("$1***");
        for (Map.Entry<String, String> property :
                EnvironmentUtil.resolveAll(given).entrySet()) {
            // The secret follows a client id or an authorization scheme.
            String secret = property.getValue().replaceFirst("^[^: ]*[: ]", "");
            if (SECRET_PROPERTY.matcher(property.getKey()).find() && !secret.isEmpty()) {
                reason = reason.replace(secret, "***");
            }
        }
        String message = "cannot be loaded from the catalog at " + given.get(CatalogProperties.URI) + ": " + reason
                + "; check the name (namespace.table), --catalog and --catalog-config";
        if (e instanceof ForbiddenException
                || e instanceof BadRequestException
                || e instanceof IllegalArgumentException) {
            return BlockStoreException.denied(message, null);
        }
        return new BlockStoreException(
                e instanceof NotAuthorizedException
                                || e instanceof NoSuchTableException
                                || e instanceof NoSuchNamespaceException
                        ? Kind.PERMANENT
                        : Kind.TRANSIENT,
                message);
    }

    @Override
    public void close() throws IOException {
        catalog.close();
    }

    /** Sees the whole response: the library's parser drops read-restrictions. */
    private final class ResponseReader extends JsonDeserializer<LoadTableResponse> {
        @Override
        public LoadTableResponse deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            JsonNode json = context.readTree(parser);
            isRestricted = json.path("read-restrictions")
                    .valueStream()
                    .anyMatch(rule -> !(rule.isNull() || rule.booleanValue() || (rule.isArray() && rule.isEmpty())));
            LoadTableResponse response = LoadTableResponseParser.fromJson(json);
            Map<String, String> common = RESTUtil.merge(catalog.properties(), response.config());
            storage = new HashMap<>(Map.of("", common));
            response.credentials()
                    .forEach(each -> storage.put(
                            TableFiles.normalized(each.prefix()), RESTUtil.merge(withoutKeys(common), each.config())));
            if (declinesVendedKeys()) {
                // Some catalogs vend keys without being asked.
                storage.replaceAll((prefix, properties) ->
                        RESTUtil.merge(withoutKeys(properties), EnvironmentUtil.resolveAll(given)));
            }
            return response;
        }

        private static Map<String, String> withoutKeys(Map<String, String> properties) {
            Map<String, String> rest = new HashMap<>(properties);
            rest.keySet().removeIf(key -> key.matches("s3\\.(access-key-id|secret-access-key|session-token.*)"));
            return rest;
        }
    }
}

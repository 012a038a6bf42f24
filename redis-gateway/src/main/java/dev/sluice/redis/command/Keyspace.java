package dev.sluice.redis.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.client.EntityWriter;
import dev.sluice.client.SharedRoutes;
import dev.sluice.client.SluiceClient;
import dev.sluice.client.Table;
import dev.sluice.common.data.RestoreEnvs;
import dev.sluice.wire.admin.AppInfo;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Maps Redis keys to apps and hash keys. Each thread has its own instance. */
public final class Keyspace {
    private static final int CACHED_APPS_MAX = 1024;
    private static final int APP_NAME_BYTES_MAX = 255;

    private final SluiceClient client;
    private final SharedRoutes routes;
    private final String onlyApp;
    private final UnaryOperator<Table> view;
    private final Map<String, Table> tables = new LinkedHashMap<>(16, 0.75f, true);
    private byte[] lastName = {};
    private @Nullable Table lastTable;

    /**
     * @param onlyApp the app of all keys; empty if each key starts with its app
     * @param hedgeDelayMs 0 for no hedged reads
     */
    public Keyspace(SluiceClient client, SharedRoutes routes, String onlyApp, int hedgeDelayMs) {
        this(client, routes, onlyApp, table -> hedgeDelayMs == 0 ? table : table.withHedgedReads(hedgeDelayMs));
    }

    private Keyspace(SluiceClient client, SharedRoutes routes, String onlyApp, UnaryOperator<Table> view) {
        this.client = client;
        this.routes = routes;
        this.onlyApp = onlyApp;
        this.view = view;
    }

    /** Describes the lost meta quorum; empty while a leader answers. */
    public Optional<String> findOutage() {
        return routes.findOutage();
    }

    /** Returns the apps whose reads show whether the gateway works. */
    CompletableFuture<? extends Collection<String>> appsToProbe() {
        return findOutage().isPresent()
                ? CompletableFuture.completedFuture(routes.appsWithStaleReads())
                : servedApps()
                        .<Collection<String>>thenApply(
                                apps -> findOutage().isPresent() ? routes.appsWithStaleReads() : apps);
    }

    /** The rows that a Redis key names. */
    @SuppressWarnings("ArrayRecordComponent") // compared by content
    public record Key(Table table, byte[] hashKey) implements Comparable<Key> {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Key key && compareTo(key) == 0;
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(hashKey);
        }

        /** Keeps hash tables fast when a client's keys collide. */
        @Override
        public int compareTo(Key other) {
            int order = Arrays.compare(hashKey, other.hashKey);
            return order != 0 ? order : table.name().compareTo(other.table.name());
        }
    }

    /** Returns the same keys, for reads that only a primary may answer. */
    Keyspace ofPrimaries() {
        return new Keyspace(client, routes, onlyApp, EntityWriter::seeingAllWrites);
    }

    Key resolve(byte[] key) {
        if (!onlyApp.isEmpty()) {
            return new Key(table(onlyApp), key);
        }
        int colon = indexOfColon(key);
        Table table = lastTable;
        if (table == null || colon < 0 || !Arrays.equals(key, 0, colon, lastName, 0, lastName.length)) {
            table = table(appOf(key));
            lastTable = table;
            lastName = Arrays.copyOf(key, colon);
        }
        return new Key(table, Arrays.copyOfRange(key, colon + 1, key.length));
    }

    private static String appOf(byte[] key) {
        int colon = indexOfColon(key);
        if (colon > 0 && colon <= APP_NAME_BYTES_MAX) {
            String name = new String(key, 0, colon, UTF_8);
            byte[] encoded = name.getBytes(UTF_8);
            if (Arrays.equals(encoded, 0, encoded.length, key, 0, colon)) {
                return name;
            }
        }
        throw new CommandException("ERR the key '" + Arguments.printed(key)
                + "' names no app: expected APP:HASH_KEY, or a gateway that was started with --app");
    }

    /** Returns the app that a key names, if any. */
    Optional<String> findApp(byte[] key) {
        try {
            return Optional.of(resolve(key).table().name());
        } catch (CommandException | IllegalArgumentException namesNoApp) {
            return Optional.empty();
        }
    }

    private static int indexOfColon(byte[] key) {
        for (int i = 0; i < key.length; i++) {
            if (key[i] == ':') {
                return i;
            }
        }
        return -1;
    }

    /** Returns the Redis key of a hash key. */
    byte[] keyOf(String app, byte[] hashKey) {
        if (!onlyApp.isEmpty()) {
            return hashKey;
        }
        byte[] prefix = (app + ":").getBytes(UTF_8);
        byte[] key = Arrays.copyOf(prefix, prefix.length + hashKey.length);
        System.arraycopy(hashKey, 0, key, prefix.length, hashKey.length);
        return key;
    }

    /** Returns the app that has all keys with this prefix, or empty if they may be in several apps. */
    Optional<String> appWith(byte[] prefix) {
        if (!onlyApp.isEmpty()) {
            return Optional.of(onlyApp);
        }
        return indexOfColon(prefix) < 0 ? Optional.empty() : Optional.of(appOf(prefix));
    }

    /** Returns the existing apps that any key can name, except those that deny reads, as during their restore. */
    CompletableFuture<NavigableSet<String>> servedApps() {
        return listApps(app -> (onlyApp.isEmpty()
                        ? !app.getAppName().contains(":")
                        : app.getAppName().equals(onlyApp))
                && !envOf(app, "replica.deny_client_request").matches("(timeout|reconfig)\\*(all|read)"));
    }

    /** Returns the apps that keys with this prefix can name. An app has no keys until its restore has ended. */
    CompletableFuture<NavigableSet<String>> listApps(byte[] prefix) {
        String start = new String(prefix, ISO_8859_1);
        return listApps(app -> !app.getAppName().contains(":")
                && new String(app.getAppName().getBytes(UTF_8), ISO_8859_1).startsWith(start)
                && envOf(app, RestoreEnvs.UNDER_WAY).isEmpty());
    }

    private static String envOf(AppInfo app, String name) {
        return app.isSetEnvs() ? app.getEnvs().getOrDefault(name, "") : "";
    }

    private CompletableFuture<NavigableSet<String>> listApps(Predicate<AppInfo> isWanted) {
        return routes.listApps()
                .thenApply(apps -> apps.stream()
                        .filter(isWanted)
                        .map(AppInfo::getAppName)
                        .collect(Collectors.toCollection(TreeSet::new)));
    }

    /** Synchronized, because a scan continues on the client's threads. */
    synchronized Table table(String app) {
        Table table = tables.get(app);
        if (table == null) {
            if (tables.size() == CACHED_APPS_MAX) {
                String eldest = tables.keySet().iterator().next();
                tables.remove(eldest);
                client.forgetTable(eldest);
            }
            table = view.apply(client.table(app));
            tables.put(app, table);
        }
        return table;
    }
}

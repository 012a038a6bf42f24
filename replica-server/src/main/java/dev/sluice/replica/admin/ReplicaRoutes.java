package dev.sluice.replica.admin;

import dev.sluice.common.http.BadRequestException;
import dev.sluice.common.http.HttpQuery;
import dev.sluice.common.http.HttpRoutes;
import dev.sluice.common.http.RouteResponse;
import dev.sluice.replica.compaction.CompactionView.State;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.driver.ReplicaView;
import dev.sluice.replica.lifecycle.Replicas;
import dev.sluice.wire.internal.AppDescription;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The HTTP endpoints that describe a server's replicas. */
public final class ReplicaRoutes {
    private final Replicas replicas;

    private ReplicaRoutes(Replicas replicas) {
        this.replicas = replicas;
    }

    public static void register(HttpRoutes routes, Replicas replicas) {
        ReplicaRoutes instance = new ReplicaRoutes(replicas);
        routes.get("/replica/info", "[app_id=<id>]: the replicas of this node, by partition", instance::info)
                .get(
                        "/replica/data_version",
                        "app_id=<id>: the value format version, by partition",
                        instance::dataVersion)
                .get(
                        "/replica/manual_compaction",
                        "app_id=<id>: how many replicas of an app have a queued, running or finished manual compaction",
                        instance::compaction);
        AppEnvLookup apps = new AppEnvLookup(replicas);
        for (String path : List.of("/replica/info", "/replica/data_version", "/replica/manual_compaction")) {
            routes.openToApp(path, query -> apps.envsOf(appId(query)));
        }
    }

    private RouteResponse info(HttpQuery query) {
        List<Replica> wanted = query.parameters().containsKey("app_id")
                ? ofApp(query)
                : replicas.all().stream()
                        .sorted(Comparator.comparing(Replica::gpid))
                        .toList();
        Map<String, Object> all = new LinkedHashMap<>();
        for (Replica replica : wanted) {
            ReplicaView view = replica.view();
            AppDescription app = view.app();
            Map<String, String> fields = new LinkedHashMap<>();
            fields.put("app_name", app == null ? "" : app.getAppName());
            fields.put("role", view.role().name().toLowerCase(Locale.ROOT));
            fields.put("serving", Boolean.toString(view.serving()));
            fields.put("ballot", view.ballot().toString());
            fields.put("primary", view.primary() == null ? "" : String.valueOf(view.primary()));
            all.put(replica.gpid().toString(), fields);
        }
        return RouteResponse.json(all);
    }

    private RouteResponse dataVersion(HttpQuery query) {
        List<Replica> ofApp = ofApp(query);
        Map<String, Object> versions = new LinkedHashMap<>();
        for (Replica replica : ofApp) {
            versions.put(
                    Integer.toString(replica.gpid().partitionIndex()),
                    Map.of("data_version", valueVersion(replica.view())));
        }
        return ofApp.isEmpty() ? notFound(query) : RouteResponse.json(versions);
    }

    /** Values carry an expiry time and a time tag unless the app was created otherwise. */
    private static String valueVersion(ReplicaView view) {
        AppDescription app = view.app();
        return app == null || app.getEnvs() == null ? "1" : app.getEnvs().getOrDefault("value_version", "1");
    }

    private RouteResponse compaction(HttpQuery query) {
        List<Replica> ofApp = ofApp(query);
        Map<String, String> status = new LinkedHashMap<>();
        for (State state : List.of(State.IDLE, State.RUNNING, State.QUEUING, State.FINISHED)) {
            long count = ofApp.stream()
                    .filter(replica -> replica.compaction().state() == state)
                    .count();
            status.put(state.name().toLowerCase(Locale.ROOT), Long.toString(count));
        }
        return ofApp.isEmpty() ? notFound(query) : RouteResponse.json(Map.of("status", status));
    }

    private static int appId(HttpQuery query) {
        try {
            return Integer.parseInt(query.require("app_id"));
        } catch (NumberFormatException e) {
            throw new BadRequestException("app_id '" + query.require("app_id") + "' is not a number", e);
        }
    }

    private List<Replica> ofApp(HttpQuery query) {
        int appId = appId(query);
        return replicas.all().stream()
                .filter(replica -> replica.gpid().appId() == appId)
                .sorted(Comparator.comparing(Replica::gpid))
                .toList();
    }

    private static RouteResponse notFound(HttpQuery query) {
        return RouteResponse.notFound("app_id=" + query.require("app_id") + " not found");
    }
}

package dev.sluice.replica.admin;

import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.rpc.Wire;
import dev.sluice.common.rpc.server.RpcAuthorizer;
import dev.sluice.common.security.AppAccess;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.driver.ReplicaView;
import dev.sluice.replica.lifecycle.Replicas;
import dev.sluice.replica.replication.RoleName;
import dev.sluice.wire.admin.Command;
import dev.sluice.wire.admin.DetectHotkeyRequest;
import dev.sluice.wire.admin.WatchKeysRequest;
import dev.sluice.wire.data.GetEntitiesRequest;
import dev.sluice.wire.internal.AppDescription;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.thrift.TBase;
import org.jspecify.annotations.Nullable;

/** Finds the envs, and with them the access lists, of the app that a request to this server refers to. */
public record AppEnvLookup(Replicas replicas) implements RpcAuthorizer.Apps {
    @Override
    public List<Map<String, String>> envsOf(RequestHeader header, TBase<?, ?> request) {
        // The sender chooses the header, so it must not decide about a command that ignores it.
        if (request instanceof Command command) {
            return RpcAuthorizer.findAppId(command).map(this::envsOf).orElse(List.of());
        }
        if (request instanceof WatchKeysRequest watch) {
            return List.of(envsOf(replicas.find(Wire.gpid(watch.getPid()))));
        }
        if (request instanceof DetectHotkeyRequest detect) {
            return List.of(envsOf(replicas.find(Wire.gpid(detect.getPid()))));
        }
        if (request instanceof GetEntitiesRequest entities) {
            return entities.getParts().stream()
                    .map(part -> envsOf(replicas.find(new Gpid(header.gpid().appId(), part.getPartitionIndex()))))
                    .toList();
        }
        return header.gpid().appId() > 0 ? List.of(envsOf(replicas.find(header.gpid()))) : List.of();
    }

    /** Only members count, because the others get no more changes of the envs. */
    List<Map<String, String>> envsOf(int appId) {
        return replicas.all().stream()
                .filter(replica -> replica.gpid().appId() == appId)
                .map(Replica::view)
                .filter(view -> view.role() == RoleName.PRIMARY || view.role() == RoleName.SECONDARY)
                .map(ReplicaView::app)
                .filter(Objects::nonNull)
                .limit(1)
                .map(app -> Objects.requireNonNullElse(app.getEnvs(), Map.<String, String>of()))
                .toList();
    }

    private static Map<String, String> envsOf(@Nullable Replica replica) {
        AppDescription app = replica == null ? null : replica.view().app();
        // Without a serving replica, the handler's error must reach the client, which then looks for the primary.
        return app == null ? Map.of(AppAccess.WRITERS, "*") : Objects.requireNonNullElse(app.getEnvs(), Map.of());
    }
}

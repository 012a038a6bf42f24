package dev.sluice.meta.checkpoint;

import dev.sluice.bulkload.store.BlockStores;
import dev.sluice.common.rpc.AdminRpcs;
import dev.sluice.meta.leader.LeaderGate;
import dev.sluice.meta.leader.MetaLeader;
import dev.sluice.meta.load.StoreExecutors;
import dev.sluice.wire.admin.AddBackupPolicyRequest;
import dev.sluice.wire.admin.BackupChangeResponse;
import java.time.ZoneId;
import java.util.concurrent.CompletableFuture;

/** Answers what clients want of Pegasus' backup policies. */
public final class PolicyHandlers {
    private final MetaLeader leader;
    private final BlockStores stores;
    private final StoreExecutors storeThreads;
    private final ZoneId zone;

    /**
     * Handlers of a server.
     *
     * @param storeThreads run what waits for a store
     * @param zone of the times in policies, which name none
     */
    public PolicyHandlers(MetaLeader leader, BlockStores stores, StoreExecutors storeThreads, ZoneId zone) {
        this.leader = leader;
        this.stores = stores;
        this.storeThreads = storeThreads;
        this.zone = zone;
    }

    /** Adds the handlers to a server's table. */
    public void register(LeaderGate gate) {
        gate.begin(AdminRpcs.ADD_BACKUP_POLICY, this::add, error -> CheckpointHandlers.changed(error, ""))
                .read(AdminRpcs.QUERY_BACKUP_POLICY, Policies::query, error -> Policies.answer(error, ""))
                .write(
                        AdminRpcs.MODIFY_BACKUP_POLICY,
                        request -> (state, wallMs) -> Policies.modify(state, wallMs, request),
                        error -> CheckpointHandlers.changed(error, ""));
    }

    /** The checkpoints of a policy lie in the directory of its name. */
    private CompletableFuture<BackupChangeResponse> add(AddBackupPolicyRequest request) {
        return StoreQuestion.ask(
                StoreQuestion.threads(
                        stores, storeThreads, null, request.getProviderType(), "/" + request.getPolicyName(), ""),
                () -> ScheduleHandlers.directory(
                        stores,
                        CheckpointHandlers.place(
                                stores, null, request.getProviderType(), "/" + request.getPolicyName())),
                directory -> leader.submit((state, wallMs) -> Policies.add(state, wallMs, request, directory, zone)),
                CheckpointHandlers::changed);
    }
}

package dev.sluice.integration.simulation;

import dev.sluice.common.Ballot;
import dev.sluice.common.Gpid;
import dev.sluice.replica.driver.Replica;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.mutation.Mutation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/** Counts the disks that have written each mutation, by watching the logs instead of the protocol's replies. */
final class LoggedCopies {
    private record Id(Gpid gpid, long decree, Ballot ballot, long timestampUs) {
        static Id of(Gpid gpid, Object logged) {
            Mutation mutation = (Mutation) logged;
            return new Id(gpid, mutation.decree(), mutation.ballot(), mutation.timestampUs());
        }
    }

    private record Proposal(Replica primary, long decree) {}

    private final Map<Id, Set<SimulatedNode>> disks = new HashMap<>();
    private final Map<Proposal, Id> proposals = new HashMap<>();

    /** Returns the log, with its appends observed. */
    MutationLog observe(SimulatedNode node, Path directory, MutationLog log) {
        Gpid gpid = Gpid.parse(directory.getName(directory.getNameCount() - 2).toString());
        AtomicBoolean hasAppended = new AtomicBoolean();
        return (MutationLog) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MutationLog.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("append")) {
                        hasAppended.set(true);
                        arguments[2] =
                                onAppend(node, gpid, (List<?>) arguments[0], (MutationLog.Completion) arguments[2]);
                    }
                    try {
                        Object result = method.invoke(log, arguments);
                        if (method.getName().equals("read") && !hasAppended.get()) {
                            // A process may have been killed between a write and its completion.
                            ((List<?>) result).forEach(each -> onDisk(Id.of(gpid, each), node));
                        }
                        return result;
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
    }

    private MutationLog.Completion onAppend(
            SimulatedNode node, Gpid gpid, List<?> mutations, MutationLog.Completion done) {
        List<Id> ids = mutations.stream().map(each -> Id.of(gpid, each)).toList();
        Replica replica = node.find(gpid);
        if (replica != null) {
            ids.forEach(id -> proposals.compute(
                    new Proposal(replica, id.decree()),
                    (key, old) -> replica.view().isPrimary() && isReplicated(replica) ? id : null));
        }
        return new MutationLog.Completion() {
            @Override
            public void onWritten() {
                ids.forEach(id -> onDisk(id, node));
                done.onWritten();
            }

            @Override
            public void onFailed(LogException error) {
                done.onFailed(error);
            }
        };
    }

    private void onDisk(Id id, SimulatedNode node) {
        disks.computeIfAbsent(id, any -> new HashSet<>()).add(node);
    }

    /** The replica count may change between a proposal and its acknowledgment, and either count is valid. */
    private static boolean isReplicated(Replica replica) {
        return Objects.requireNonNull(replica.view().app()).getMaxReplicaCount() > 1;
    }

    /** A primary that steps down fails its clients' requests. If it is elected again, it inherits their mutations like any other member. */
    void onStepDown(Replica primary) {
        proposals.keySet().removeIf(proposal -> proposal.primary == primary);
    }

    /** Called when a primary applies a mutation. If it has proposed that mutation, it acknowledges it now. */
    void requireEnough(Replica primary, long decree) {
        Id id = proposals.get(new Proposal(primary, decree));
        if (id != null
                && isReplicated(primary)
                && disks.getOrDefault(id, Set.of()).size() < 2) {
            throw new AssertionError("AcknowledgedIsOnTwoDisks: " + id + " is only on " + disks.get(id));
        }
    }
}

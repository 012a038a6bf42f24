package dev.sluice.replica.driver;

import dev.sluice.common.Gpid;
import dev.sluice.common.rpc.InternalRpcs;
import dev.sluice.common.rpc.RequestHeader;
import dev.sluice.common.time.EventLoop;
import dev.sluice.replica.learn.LearnRequester;
import dev.sluice.replica.learn.LearnResponder;
import dev.sluice.replica.log.LogException;
import dev.sluice.replica.log.MutationLog;
import dev.sluice.replica.replication.Effect;
import dev.sluice.replica.replication.PrepareAnswer;
import dev.sluice.replica.replication.Role;
import dev.sluice.replica.replication.RoleHost;
import dev.sluice.replica.replication.Write;
import dev.sluice.replica.rpc.GroupMessages;
import dev.sluice.replica.rpc.Replies;
import dev.sluice.replica.storage.Applier;
import dev.sluice.replica.storage.EngineSlot;
import dev.sluice.replica.storage.Flusher;
import dev.sluice.wire.internal.PrepareReply;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Performs the effects of a replica's role and feeds their results back as events. Confined to the replica's event loop. */
final class EffectPerformer implements Effect.Handler {
    private final ReplicaServices services;
    private final Gpid gpid;
    private final EventLoop loop;
    private final MutationLog log;
    private final EngineSlot slot;
    private final Flusher flusher;
    private final Applier applier;
    private final ClientWrites writes;
    private final PendingPrepares prepares;
    private final LearnResponder learnResponder;
    private final LearnRequester learnRequester;
    private final Reporter reporter;
    private final RoleHost replica;
    private final Runnable onServing;

    /** Creates the performer; {@code onServing} runs when a new primary has applied its inherited mutations. */
    EffectPerformer(
            ReplicaServices services,
            Gpid gpid,
            EventLoop loop,
            MutationLog log,
            EngineSlot slot,
            Flusher flusher,
            Applier applier,
            ClientWrites writes,
            PendingPrepares prepares,
            LearnResponder learnResponder,
            LearnRequester learnRequester,
            Reporter reporter,
            RoleHost replica,
            Runnable onServing) {
        this.services = services;
        this.gpid = gpid;
        this.loop = loop;
        this.log = log;
        this.slot = slot;
        this.flusher = flusher;
        this.applier = applier;
        this.writes = writes;
        this.prepares = prepares;
        this.learnResponder = learnResponder;
        this.learnRequester = learnRequester;
        this.reporter = reporter;
        this.replica = replica;
        this.onServing = onServing;
    }

    @Override
    public void append(Effect.Append effect) {
        effect.mutations().forEach(flusher::onAppended);
        try {
            log.append(
                    effect.mutations(), effect.fsync() || services.settings().logFsync(), new MutationLog.Completion() {
                        @Override
                        public void onWritten() {
                            loop.execute(() -> onLogWritten(effect.sequence()));
                        }

                        @Override
                        public void onFailed(LogException error) {
                            loop.execute(
                                    () -> replica.fail("the mutation log cannot be written: " + error.getMessage()));
                        }
                    });
        } catch (LogException e) {
            loop.execute(() -> replica.fail("the mutation log cannot be written: " + e.getMessage()));
        }
    }

    private void onLogWritten(long sequence) {
        if (!replica.isClosed()) {
            replica.perform(replica.role().onLogWritten(sequence, loop.nowMs()));
        }
    }

    @Override
    public void commit(Effect.Commit effect) {
        long decree = effect.mutation().decree();
        applier.apply(effect.mutation(), () -> effect.tokens().forEach(token -> writes.committed(token, decree)));
    }

    @Override
    public void evaluate(Effect.Evaluate effect) {
        evaluate(replica.role(), effect.writes());
    }

    private void evaluate(Role requester, List<Write> round) {
        // Wait until all committed mutations are applied, and defer so that the current step's other effects run first.
        applier.runAfterQueued(() -> loop.execute(() -> {
            if (slot.isVacant()) {
                evaluate(requester, round);
            } else {
                writes.evaluate(requester, round, slot.watched());
            }
        }));
    }

    @Override
    public void refuse(Effect.Refuse effect) {
        writes.refuse(effect.token(), effect.error());
    }

    @Override
    public void send(Effect.Send effect) {
        long messageId = effect.prepare().messageId();
        int timeoutMs = (int) services.settings().limits().prepareTimeoutMs();
        CompletableFuture<PrepareReply> answered = services.rpc()
                .call(
                        effect.to(),
                        InternalRpcs.PREPARE,
                        RequestHeader.toPartition(gpid, timeoutMs, 0),
                        GroupMessages.request(gpid, effect.prepare()));
        Replies.handleOnLoop(answered, loop, (reply, lost) -> {
            if (!replica.isClosed()) {
                PrepareAnswer answer =
                        reply == null ? PrepareAnswer.lost(messageId) : GroupMessages.answer(messageId, reply);
                replica.perform(replica.role().onPrepareAnswer(effect.to(), answer, loop.nowMs()));
            }
        });
    }

    @Override
    public void readLog(Effect.ReadLog effect) {
        learnResponder.readLog(effect);
    }

    @Override
    public void answer(Effect.Answer effect) {
        prepares.answer(effect);
    }

    @Override
    public void sendCatchUp(Effect.SendCatchUp effect) {
        learnResponder.serveLearner(effect);
    }

    @Override
    public void requestCatchUp(Effect.RequestCatchUp effect) {
        if (!applier.hasBacklog()) {
            learnRequester.sendRequest(effect);
        } else {
            // Wait until the last batch is applied. Otherwise a stalled engine would let the whole log pile up on the
            // heap.
            applier.runAfterQueued(() -> learnRequester.sendRequest(effect));
        }
    }

    @Override
    public void serve(Effect.Serve effect) {
        Role server = replica.role();
        applier.runAfterQueued(() -> {
            if (replica.role() == server && server.status().serving()) {
                onServing.run();
            }
        });
    }

    @Override
    public void report(Effect.Report effect) {
        reporter.onChanged();
    }

    @Override
    public void wake(Effect.Wake effect) {
        loop.schedule(effect.delayMs(), () -> {
            if (!replica.isClosed()) {
                replica.perform(replica.role().onTick(loop.nowMs()));
            }
        });
    }
}

package dev.sluice.replica.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.common.HostPort;
import dev.sluice.replica.mutation.Mutation;
import dev.sluice.replica.replication.PrepareAnswer.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** One replica of a simulated group, with its disk. */
final class SimulatedReplica implements Effect.Handler {
    private final GroupSimulation group;
    final HostPort address;
    /** The log as the process sees it; {@code disk} has what survives a crash. */
    final TreeMap<Long, Mutation> log = new TreeMap<>();

    private final TreeMap<Long, Mutation> disk = new TreeMap<>();
    private final Deque<Runnable> writing = new ArrayDeque<>();
    final TreeMap<Long, Mutation> engine = new TreeMap<>();
    private final Map<Long, Consumer<PrepareAnswer>> prepares = new HashMap<>();
    private final Map<Long, Consumer<LearnAnswer>> lessons = new HashMap<>();
    RecentMutations recentMutations = new RecentMutations(GroupSimulation.LIMITS, 0, List.of(), 0);
    Role role;
    int incarnation;
    boolean alive;
    boolean failed;
    long durable;
    long crashedAtMs;
    long pausedUntilMs;
    private long tokens;

    SimulatedReplica(GroupSimulation group, HostPort address) {
        this.group = group;
        this.address = address;
        this.role = Role.initial(address, recentMutations, GroupSimulation.LIMITS);
    }

    long applied() {
        return engine.isEmpty() ? 0 : engine.lastKey();
    }

    boolean isFailed() {
        return failed || role instanceof Failed;
    }

    void crash() {
        alive = false;
        crashedAtMs = group.nowMs;
        incarnation++;
        int survive = writing.isEmpty() ? 0 : group.random.nextInt(writing.size() + 1);
        for (int i = 0; i < survive; i++) {
            writing.removeFirst().run();
        }
        writing.clear();
        // A crash keeps only the flushed engine state and a possibly stale commit hint.
        durable += group.random.nextInt((int) (applied() - durable + 1));
        long hint = durable + group.random.nextInt((int) (applied() - durable + 1));
        engine.tailMap(durable, false).clear();
        long replayed = durable;
        while (replayed < hint && disk.containsKey(replayed + 1)) {
            replayed++;
            engine.put(replayed, disk.get(replayed));
        }
    }

    void start() {
        alive = true;
        failed = false;
        prepares.clear();
        lessons.clear();
        List<Mutation> uncommitted = new ArrayList<>();
        long next = applied() + 1;
        while (disk.containsKey(next)) {
            uncommitted.add(disk.get(next));
            next++;
        }
        if (disk.isEmpty() || disk.firstKey() > applied() + 1 || disk.lastKey() < applied()) {
            disk.clear();
            uncommitted.clear();
        }
        log.clear();
        log.putAll(disk);
        recentMutations = new RecentMutations(GroupSimulation.LIMITS, applied(), uncommitted, group.nowMs * 1000);
        role = Role.initial(address, recentMutations, GroupSimulation.LIMITS);
    }

    void tick() {
        if (alive && group.nowMs >= pausedUntilMs) {
            perform(role.onTick(group.nowMs));
        }
    }

    void perform(Step step) {
        role = step.next();
        step.effects().forEach(effect -> effect.performOn(this));
    }

    private void enqueue(Runnable toDisk, Runnable done) {
        int mine = incarnation;
        Runnable whole = () -> {
            toDisk.run();
            if (alive && incarnation == mine) {
                group.arrive(this, mine, 0, done);
            }
        };
        writing.addLast(whole);
        group.after(group.random.nextInt(6), () -> {
            if (incarnation == mine && !writing.isEmpty()) {
                writing.removeFirst().run();
            }
        });
    }

    @Override
    public void append(Effect.Append effect) {
        long first = effect.mutations().get(0).decree();
        log.tailMap(first, true).clear();
        effect.mutations().forEach(mutation -> log.put(mutation.decree(), mutation));
        enqueue(
                () -> {
                    disk.tailMap(first, true).clear();
                    effect.mutations().forEach(mutation -> disk.put(mutation.decree(), mutation));
                },
                () -> perform(role.onLogWritten(effect.sequence(), group.nowMs)));
    }

    @Override
    public void commit(Effect.Commit effect) {
        Mutation mutation = effect.mutation();
        long decree = mutation.decree();
        assertThat(decree).as("the next decree of %s", address).isEqualTo(applied() + 1);
        Mutation known = group.committed.putIfAbsent(decree, mutation);
        if (known != null) {
            assertThat(List.of(mutation.ballot(), mutation.timestampUs(), GroupSimulation.tokensOf(mutation)))
                    .as("what %s commits at %s", address, decree)
                    .isEqualTo(List.of(known.ballot(), known.timestampUs(), GroupSimulation.tokensOf(known)));
        }
        assertThat(disk).as("the log of %s, which commits", address).containsKey(decree);
        engine.put(decree, mutation);
        effect.tokens().forEach(token -> group.acknowledged.put(token, decree));
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void evaluate(Effect.Evaluate effect) {
        Role asker = role;
        int mine = incarnation;
        group.after(group.random.nextInt(3), () -> {
            if (!alive || incarnation != mine || role != asker) {
                return;
            }
            long count = engine.values().stream()
                    .flatMap(mutation -> GroupSimulation.incrementResults(mutation).stream())
                    .reduce(0L, (before, next) -> next);
            List<Write> evaluated = new ArrayList<>();
            for (Write write : effect.writes()) {
                evaluated.add(
                        write.rows() == null
                                ? new Write(write.token(), List.of(GroupSimulation.row(write.token(), ++count)))
                                : write);
            }
            perform(role.onEvaluated(evaluated, group.nowMs));
        });
    }

    @Override
    public void refuse(Effect.Refuse effect) {
        assertThat(group.acknowledged).doesNotContainKey(effect.token());
    }

    @Override
    public void send(Effect.Send effect) {
        SimulatedReplica to = group.nodeAt(effect.to());
        int mine = incarnation;
        long messageId = effect.prepare().messageId();
        boolean[] answered = new boolean[1];
        Consumer<PrepareAnswer> hear = answer -> {
            if (alive && incarnation == mine && !answered[0]) {
                answered[0] = true;
                perform(role.onPrepareAnswer(effect.to(), answer, group.nowMs));
            }
        };
        // As over the network: the receiver does not know the sender's message id.
        Prepare sent = effect.prepare();
        Prepare received = new Prepare(
                0,
                sent.ballot(),
                sent.primary(),
                sent.mutations(),
                sent.lastCommitted(),
                sent.toLearner(),
                sent.learnId(),
                sent.firstOfBallot());
        Runnable arrives = () -> {
            long token = ++to.tokens;
            to.prepares.put(
                    token,
                    answer -> group.deliver(
                            to.address,
                            this,
                            () -> hear.accept(new PrepareAnswer(
                                    messageId,
                                    answer.outcome(),
                                    answer.ballot(),
                                    answer.lastPrepared(),
                                    answer.lastCommitted()))));
            to.perform(to.role.onPrepare(token, received, group.nowMs));
        };
        group.deliver(address, to, arrives);
        if (group.faulty && group.random.nextInt(30) == 0) {
            group.deliver(address, to, arrives);
        }
        group.after(GroupSimulation.LIMITS.prepareTimeoutMs(), () -> hear.accept(PrepareAnswer.lost(messageId)));
    }

    @Override
    public void readLog(Effect.ReadLog effect) {
        group.after(0, () -> {
            if (alive) {
                List<Mutation> found = log.containsKey(effect.fromDecree())
                        ? log.tailMap(effect.fromDecree(), true).values().stream()
                                .limit(5)
                                .toList()
                        : List.of();
                perform(role.onLogRead(effect.peer(), effect.fromDecree(), found, group.nowMs));
            }
        });
    }

    @Override
    public void answer(Effect.Answer effect) {
        Consumer<PrepareAnswer> asked = prepares.remove(effect.token());
        if (asked != null) {
            assertThat(effect.answer().outcome()).isNotEqualTo(Outcome.LOST);
            asked.accept(effect.answer());
        }
    }

    @Override
    public void sendCatchUp(Effect.SendCatchUp effect) {
        Consumer<LearnAnswer> asked = lessons.remove(effect.token());
        if (asked == null) {
            return;
        }
        CatchUpRequest catchUp = effect.catchUp();
        switch (effect.method()) {
            case REFUSE -> asked.accept(new LearnAnswer.Failed("refused"));
            case PREPARES -> asked.accept(new LearnAnswer.Log(List.of(), catchUp.lastCommitted() + 1));
            case CHECKPOINT -> asked.accept(new LearnAnswer.Installed(applied()));
            case LOG -> group.after(0, () -> sendLog(catchUp, asked));
        }
    }

    private void sendLog(CatchUpRequest catchUp, Consumer<LearnAnswer> asked) {
        long upTo = Math.min(recentMutations.committed(), catchUp.lastCommitted() + 5);
        if (!log.containsKey(catchUp.lastCommitted() + 1) || upTo <= catchUp.lastCommitted()) {
            asked.accept(new LearnAnswer.Installed(applied()));
            return;
        }
        List<Mutation> found = new ArrayList<>(
                log.subMap(catchUp.lastCommitted() + 1, true, upTo, true).values());
        boolean all = upTo == recentMutations.committed();
        asked.accept(new LearnAnswer.Log(found, all ? upTo + 1 : 0));
        perform(role.onLogSentToLearner(catchUp, upTo, all, group.nowMs));
    }

    @Override
    public void requestCatchUp(Effect.RequestCatchUp effect) {
        SimulatedReplica primary = group.nodeAt(effect.primary());
        int mine = incarnation;
        long learnId = effect.catchUp().learnId();
        boolean[] answered = new boolean[1];
        group.deliver(address, primary, () -> {
            long token = ++primary.tokens;
            TreeMap<Long, Mutation> checkpoint = new TreeMap<>(primary.engine);
            primary.lessons.put(
                    token,
                    answer -> group.deliver(primary.address, this, () -> {
                        if (!answered[0]) {
                            answered[0] = true;
                            learned(learnId, answer, checkpoint);
                        }
                    }));
            primary.perform(primary.role.onLearnRequest(token, effect.catchUp(), group.nowMs));
        });
        group.after(500, () -> {
            if (alive && incarnation == mine && !answered[0]) {
                answered[0] = true;
                perform(role.onLearned(learnId, new LearnAnswer.Failed("no answer"), group.nowMs));
            }
        });
    }

    private void learned(long learnId, LearnAnswer answer, NavigableMap<Long, Mutation> checkpoint) {
        if (answer instanceof LearnAnswer.Installed) {
            if (!role.awaitsLearnReply(learnId)) {
                return;
            }
            if (checkpoint.isEmpty()) {
                perform(role.onLearned(learnId, new LearnAnswer.Failed("empty"), group.nowMs));
                return;
            }
            engine.clear();
            engine.putAll(checkpoint);
            durable = checkpoint.lastKey();
            log.clear();
            enqueue(disk::clear, () -> {});
            perform(role.onLearned(learnId, new LearnAnswer.Installed(durable), group.nowMs));
            return;
        }
        perform(role.onLearned(learnId, answer, group.nowMs));
    }

    @Override
    public void serve(Effect.Serve effect) {
        // A damaged primary may step down in the step of its first commit. The driver serves only if the role does.
        if (role instanceof Failed) {
            assertThat(role.status().serving()).isFalse();
        } else {
            assertThat(role).isInstanceOf(Primary.class);
        }
    }

    @Override
    public void report(Effect.Report effect) {
        GroupSimulation.Reported said =
                new GroupSimulation.Reported(role.configuration().ballot(), role.status());
        group.after(1 + group.random.nextInt(10), () -> {
            if (alive) {
                group.reports.put(address, said);
            }
        });
    }

    @Override
    public void wake(Effect.Wake effect) {
        group.after(effect.delayMs(), this::tick);
    }

    @Override
    public String toString() {
        return address + " " + (alive ? role.name() : "down") + " " + role.configuration() + " engine " + applied()
                + " committed " + recentMutations.committed() + " prepared " + recentMutations.prepared() + " "
                + role.status();
    }
}

package dev.sluice.replica.replication;

import java.util.List;

/**
 * The role of a failed replica. It reports the cause, and recovers from a checkpoint if the leader makes it a learner.
 *
 * @param damaged it has all committed mutations, but some rows are unreadable; it resumes as primary if it is the only member
 */
record Failed(RoleContext local, Configuration configuration, String message, boolean damaged) implements Role {
    static Step because(RoleContext local, Configuration configuration, String message) {
        return new Step(new Failed(local, configuration, message, false), List.of(new Effect.Report()), message);
    }

    static Step damaged(RoleContext local, Configuration configuration, String message) {
        return new Step(new Failed(local, configuration, message, true), List.of(new Effect.Report()), message);
    }

    @Override
    public RoleName name() {
        return RoleName.ERROR;
    }

    @Override
    public Status status() {
        return Status.plain(RoleName.ERROR, message);
    }

    @Override
    public Step onDirective(Configuration wanted, long nowMs) {
        if (!RoleSelector.supersedes(configuration, wanted)) {
            return Step.stay(this);
        }
        if (wanted.learners().contains(local.self())
                && wanted.primary() != null
                && !local.self().equals(wanted.primary())) {
            return RoleSelector.of(local, wanted, true, nowMs);
        }
        if (damaged && isOnlyMember(wanted)) {
            return Primary.takeOverDamaged(local, wanted, message, nowMs);
        }
        return Step.stay(new Failed(local, wanted, message, damaged), new Effect.Report());
    }

    @Override
    public Step onPrepare(long token, Prepare prepare, long nowMs) {
        return Step.stay(
                this,
                new Effect.Answer(token, Inactive.refusal(prepare, configuration.ballot(), local.recentMutations())));
    }

    @Override
    public Step onLogWritten(long sequence, long nowMs) {
        local.recentMutations().onWritten(sequence);
        return Step.stay(this);
    }

    @Override
    public Step onFailure(String another, long nowMs) {
        return Step.stay(this);
    }

    @Override
    public Step onDamage(String another, long nowMs) {
        if (damaged) {
            return Step.stay(this);
        }
        return isOnlyMember(configuration)
                ? Primary.takeOverDamaged(local, configuration, another, nowMs)
                : damaged(local, configuration, another);
    }

    private boolean isOnlyMember(Configuration wanted) {
        return local.self().equals(wanted.primary()) && wanted.secondaries().isEmpty();
    }
}

package dev.sluice.replica.replication;

import dev.sluice.common.Ballot;
import dev.sluice.common.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The role of a member that logs and applies the primary's prepares. */
record Secondary(RoleContext local, Configuration configuration, PrepareReceiver following) implements Role {
    @Override
    public RoleName name() {
        return RoleName.SECONDARY;
    }

    @Override
    public Status status() {
        return Status.plain(RoleName.SECONDARY, "");
    }

    @Override
    public Step onDirective(Configuration wanted, long nowMs) {
        if (!RoleSelector.supersedes(configuration, wanted)) {
            return Step.stay(this);
        }
        HostPort self = local.self();
        boolean staysSecondary = wanted.secondaries().contains(self) && !self.equals(wanted.primary());
        if (staysSecondary) {
            List<Effect> ended = moveTo(wanted.ballot(), wanted.primary());
            boolean isNewBallot = !wanted.ballot().equals(configuration.ballot());
            ended.add(new Effect.Report());
            return new Step(
                    new Secondary(local, wanted, following),
                    ended,
                    isNewBallot ? "ballot " + wanted.ballot() + ", primary " + wanted.primary() : "");
        }
        return RoleSelector.of(local, wanted, false, nowMs).after(following.rejectPending(wanted.ballot()));
    }

    @Override
    public Step onPrepare(long token, Prepare prepare, long nowMs) {
        Ballot known = configuration.ballot();
        boolean otherPrimary =
                prepare.ballot().equals(known) && !prepare.primary().equals(configuration.primary());
        if (prepare.ballot().isOlderThan(known) || prepare.toLearner() || otherPrimary) {
            return Step.stay(this, new Effect.Answer(token, Inactive.refusal(prepare, known, local.recentMutations())));
        }
        if (prepare.ballot().equals(known)) {
            return new Step(this, following.accept(token, prepare, known), "");
        }
        // The primary received the new configuration first. Its prepare implies that this replica is a member.
        List<Effect> effects = moveTo(prepare.ballot(), prepare.primary());
        Configuration announced = new Configuration(
                prepare.ballot(), prepare.primary(), List.of(local.self()), List.of(), configuration.minReplicaCount());
        effects.addAll(following.accept(token, prepare, prepare.ballot()));
        effects.add(new Effect.Report());
        return new Step(
                new Secondary(local, announced, following),
                effects,
                "received a prepare with ballot " + prepare.ballot() + " from " + prepare.primary());
    }

    @Override
    public Step onLogWritten(long sequence, long nowMs) {
        return new Step(this, following.onLogWritten(sequence), "");
    }

    @Override
    public Step onDamage(String message, long nowMs) {
        return Failed.damaged(local, configuration, message).after(following.rejectPending(configuration.ballot()));
    }

    @Override
    public Step onFailure(String message, long nowMs) {
        return Failed.because(local, configuration, message).after(following.rejectPending(configuration.ballot()));
    }

    /** Resets the matched decree unless the primary is the same and the ballot advanced by at most one, which rules out another primary. */
    private List<Effect> moveTo(Ballot ballot, @Nullable HostPort primary) {
        boolean sameReign = Objects.equals(primary, configuration.primary())
                && (ballot.equals(configuration.ballot())
                        || ballot.equals(configuration.ballot().next()));
        if (sameReign) {
            return new ArrayList<>();
        }
        List<Effect> ended = following.rejectPending(ballot);
        following.forgetMatched();
        return ended;
    }
}

package dev.sluice.replica.storage;

import dev.sluice.replica.mutation.Mutation;

/**
 * Identifies the last mutation known to be committed. Ballot and timestamp distinguish it from another mutation with the same decree, which
 * a log may hold after losing its tail.
 */
record CommitHint(long decree, long ballot, long timestampUs) {
    static CommitHint of(Mutation mutation) {
        return new CommitHint(mutation.decree(), mutation.ballot().number(), mutation.timestampUs());
    }

    /** The engine has applied that decree, and the log no longer has the mutation. No real mutation has ballot 0. */
    static CommitHint ofLostMutation(long decree) {
        return new CommitHint(decree, 0, 0);
    }
}

package dev.sluice.meta.leader;

import dev.sluice.meta.state.MetaState;

/**
 * A request that the meta leader turns into a reply and journal records.
 *
 * @param <R> the reply type
 */
@FunctionalInterface
public interface Command<R> {
    /**
     * Computes the decision from the state, without side effects. Runs on the leader's event loop.
     *
     * @param wallMs the current Unix time, for timestamps in records
     */
    Decision<R> decide(MetaState state, long wallMs);
}

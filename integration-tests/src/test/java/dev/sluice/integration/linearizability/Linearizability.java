package dev.sluice.integration.linearizability;

import dev.sluice.integration.linearizability.Operation.Get;
import dev.sluice.integration.linearizability.Operation.Impossible;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks one key's history for linearizability with the Wing and Gong search and Lowe's memoization: each pair of linearized operation set
 * and resulting value is visited once.
 */
public final class Linearizability {
    private final List<Operation> operations;
    private final long stepsMax;
    private final Set<Visited> visited = new HashSet<>();

    /** The result of a check. */
    public enum Verdict {
        LINEARIZABLE,
        NOT_LINEARIZABLE,
        /** The step limit was reached. */
        UNDECIDED
    }

    /** A search state: the linearized operations and the resulting value. */
    private record Visited(BitSet done, @Nullable String value, boolean followsUnanswered) {}

    private Linearizability(List<Operation> history, long stepsMax) {
        this.operations = history.stream()
                .sorted(Comparator.comparingLong(Operation::begunAt))
                .toList();
        this.stepsMax = stepsMax;
    }

    /** Checks the operations on one key, which initially has no value. */
    public static Verdict check(List<Operation> history, long stepsMax) {
        return new Linearizability(history, stepsMax).run();
    }

    private Verdict run() {
        // Each level of the search has one more operation done than the one above it.
        List<Level> path = new ArrayList<>();
        path.add(new Level(new BitSet(operations.size()), null, false));
        long steps = 0;
        while (!path.isEmpty()) {
            if (++steps > stepsMax) {
                return Verdict.UNDECIDED;
            }
            Level level = path.get(path.size() - 1);
            if (isExplained(level.done)) {
                return Verdict.LINEARIZABLE;
            }
            Level next = nextOf(level);
            if (next == null) {
                path.remove(path.size() - 1);
            } else {
                path.add(next);
            }
        }
        return Verdict.NOT_LINEARIZABLE;
    }

    /** Returns true if all answered operations are linearized. Unanswered ones need not have taken effect. */
    private boolean isExplained(BitSet done) {
        for (int i = done.nextClearBit(0); i < operations.size(); i = done.nextClearBit(i + 1)) {
            if (operations.get(i).isAnswered()) {
                return false;
            }
        }
        return true;
    }

    private @Nullable Level nextOf(Level level) {
        long firstEnd = Long.MAX_VALUE;
        for (int i = level.done.nextClearBit(0); i < operations.size(); i = level.done.nextClearBit(i + 1)) {
            Operation operation = operations.get(i);
            if (operation.begunAt() > firstEnd) {
                break;
            }
            firstEnd = Math.min(firstEnd, operation.endedAt());
        }
        if (level.tried == 0) {
            int read = findRead(level, firstEnd);
            if (read >= 0) {
                level.tried = 2 * operations.size();
                return after(level, read);
            }
        }
        // Try answered operations first; most unanswered ones are not needed for a linearization.
        while (level.tried < 2 * operations.size()) {
            int i = level.done.nextClearBit(level.tried % operations.size());
            boolean answeredOnes = level.tried < operations.size();
            if (i >= operations.size() || operations.get(i).begunAt() > firstEnd) {
                level.tried = answeredOnes ? operations.size() : 2 * operations.size();
                continue;
            }
            level.tried = (answeredOnes ? 0 : operations.size()) + i + 1;
            if (answeredOnes && i + 1 == operations.size()) {
                level.tried = operations.size();
            }
            Level next = operations.get(i).isAnswered() == answeredOnes ? after(level, i) : null;
            if (next != null) {
                return next;
            }
        }
        return null;
    }

    /** Returns a read that can be linearized next, or -1. Reads change nothing, so taking one greedily is safe. */
    private int findRead(Level level, long firstEnd) {
        for (int i = level.done.nextClearBit(0); i < operations.size(); i = level.done.nextClearBit(i + 1)) {
            Operation operation = operations.get(i);
            if (operation.begunAt() > firstEnd) {
                return -1;
            }
            if (operation.isAnswered()
                    && operation.kind() instanceof Get get
                    && Objects.equals(get.found(), level.value)) {
                return i;
            }
        }
        return -1;
    }

    /** Returns the state after linearizing operation {@code i}, or null if that is impossible or already visited. */
    private @Nullable Level after(Level level, int i) {
        Operation operation = operations.get(i);
        if (level.followsUnanswered && operation.kind() instanceof Operation.Put) {
            // Nobody would have seen the unanswered operation, so it need not have taken effect.
            return null;
        }
        try {
            String value = operation.kind().after(level.value, operation.isAnswered());
            if (!operation.isAnswered() && Objects.equals(value, level.value)) {
                // Equivalent to the operation never taking effect.
                return null;
            }
            BitSet done = (BitSet) level.done.clone();
            done.set(i);
            return visited.add(new Visited(done, value, !operation.isAnswered()))
                    ? new Level(done, value, !operation.isAnswered())
                    : null;
        } catch (Impossible e) {
            return null;
        }
    }

    private static final class Level {
        private final BitSet done;
        private final @Nullable String value;
        private final boolean followsUnanswered;
        /** The search cursor, which runs over the answered operations and then over the unanswered ones. */
        private int tried;

        private Level(BitSet done, @Nullable String value, boolean followsUnanswered) {
            this.followsUnanswered = followsUnanswered;
            this.done = done;
            this.value = value;
        }
    }
}

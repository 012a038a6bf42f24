package dev.sluice.integration.linearizability;

import dev.sluice.integration.linearizability.Linearizability.Verdict;
import dev.sluice.integration.linearizability.Operation.Get;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Records client operations and their results, by key. Thread-safe. */
public final class History {
    private static final long STEPS_MAX = 1_000_000;

    private final Map<String, List<Operation>> byKey = new TreeMap<>();

    /** Adds an operation that completed or whose outcome is unknown. Unanswered reads carry no information and are dropped. */
    public synchronized void add(String key, Operation operation) {
        if (operation.isAnswered() || !(operation.kind() instanceof Get)) {
            byKey.computeIfAbsent(key, each -> new ArrayList<>()).add(operation);
        }
    }

    /** Returns the number of recorded operations. */
    public synchronized int size() {
        return byKey.values().stream().mapToInt(List::size).sum();
    }

    /** Fails, printing the key and its operations, unless every key's history is proven linearizable. */
    public synchronized void requireLinearizable() {
        requireNone(Set.of(Verdict.NOT_LINEARIZABLE, Verdict.UNDECIDED));
    }

    /** Fails if a key's history is proven not linearizable. Undecided histories pass. */
    public synchronized void requireNothingUnexplained() {
        requireNone(Set.of(Verdict.NOT_LINEARIZABLE));
    }

    private void requireNone(Set<Verdict> bad) {
        byKey.forEach((key, operations) -> {
            Verdict verdict = Linearizability.check(operations, STEPS_MAX);
            if (bad.contains(verdict)) {
                StringBuilder text = new StringBuilder();
                operations.forEach(
                        operation -> text.append(System.lineSeparator()).append(operation));
                throw new AssertionError("Linearizable: the history of key " + key + " is " + verdict + text);
            }
        });
    }
}

package dev.sluice.bulkload.store;

import dev.sluice.common.memory.MemoryBudget;

/** The content of a file, which counts against a memory budget until it is closed. */
record BudgetedContent<T>(T content, MemoryBudget budget, long bytes) implements AutoCloseable {
    /** Ends the reservation and returns the content. */
    T release() {
        close();
        return content;
    }

    @Override
    public void close() {
        budget.release(bytes);
    }
}

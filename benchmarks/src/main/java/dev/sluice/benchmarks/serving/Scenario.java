package dev.sluice.benchmarks.serving;

/** What is read, and under which conditions. */
enum Scenario {
    ONE("1 entity", 1),
    HUNDRED("100 entities", 100),
    THOUSAND("1,000 entities", 1000),
    ALONE("1 entity per ms, alone", 1),
    BESIDE_BATCHES("1 entity per ms, beside batches", 1),
    SMALL_CACHE("1,000 entities, small cache", 1000);

    private final String title;
    private final int entities;

    Scenario(String title, int entities) {
        this.title = title;
        this.entities = entities;
    }

    int entities() {
        return entities;
    }

    /** A client that never pauses would hide a stall among the many fast reads that follow it. */
    boolean isPaced() {
        return this == ALONE || this == BESIDE_BATCHES;
    }

    @Override
    public String toString() {
        return title;
    }
}

package dev.sluice.meta.state;

/** How much the meta server does automatically, in increasing order. Set by an operator. */
public enum FunctionLevel {
    /** Queries only. */
    STOPPED(100),
    /** Queries only. */
    BLIND(200),
    /** Configurations do not change, and apps are not created. */
    FREEZED(300),
    /** Failures are repaired. */
    STEADY(400),
    /** Failures are repaired, and primaries and replicas are balanced. */
    LIVELY(500);

    private final int number;

    FunctionLevel(int number) {
        this.number = number;
    }

    /** The wire value. */
    public int number() {
        return number;
    }

    /** True if the guardian may change configurations. */
    public boolean repairs() {
        return compareTo(STEADY) >= 0;
    }

    /** True if the balancer may move replicas. */
    public boolean balances() {
        return compareTo(LIVELY) >= 0;
    }
}

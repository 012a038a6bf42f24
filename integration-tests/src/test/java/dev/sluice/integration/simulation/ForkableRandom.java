package dev.sluice.integration.simulation;

import java.util.Random;

/** A per-component random number stream. Drawing more numbers in one component does not affect the others. */
final class ForkableRandom extends Random {
    private static final long serialVersionUID = 1L;

    private final long origin;

    private ForkableRandom(long origin) {
        super(origin * 0x9E3779B97F4A7C15L);
        this.origin = origin;
    }

    static ForkableRandom of(long seed) {
        return new ForkableRandom(seed);
    }

    /** The stream of a component: a function of the seed and its name. */
    ForkableRandom fork(String name) {
        long mixed = (origin ^ name.hashCode() * 0xBF58476D1CE4E5B9L) * 0x94D049BB133111EBL;
        return new ForkableRandom(mixed ^ mixed >>> 31);
    }

    /** Returns a number from {@code min} to {@code max}, inclusive. */
    int between(int min, int max) {
        return min + nextInt(max - min + 1);
    }

    boolean oneIn(int n) {
        return nextInt(n) == 0;
    }
}

package dev.sluice.meta.leader;

/** How often the leader looks at all of many partitions: the more there are the more seldom, so that it costs no larger share of its time. */
public final class Pace {
    /** Up to here it takes no time worth saving. */
    private static final int FEW = 10_000;

    /** Up to here a look is so short that a pause would only make small work longer. */
    private static final int VERY_FEW = 100;

    private Pace() {}

    /** The pause between two looks at that many partitions, where it is so long for few. */
    public static long pauseMs(long ofFewMs, int partitions) {
        return ofFewMs * times(partitions);
    }

    /** The same for looks that follow news, and that a load waits for. */
    public static long pauseAfterNewsMs(long ofFewMs, int partitions) {
        return partitions <= VERY_FEW ? 1 : pauseMs(ofFewMs, partitions);
    }

    /** How much longer than for few. */
    public static int times(int partitions) {
        return Math.max(1, partitions / FEW);
    }
}

package dev.sluice.integration.linearizability;

import org.jspecify.annotations.Nullable;

/**
 * One client operation on one key.
 *
 * @param begunAt the invocation time, in any unit that orders the history's events
 * @param endedAt the response time; {@link #NEVER} if the outcome is unknown, in which case the operation may take effect at any time after
 *     its invocation, or never
 */
public record Operation(String client, Kind kind, long begunAt, long endedAt) {
    /** The end time of an operation with an unknown outcome. */
    public static final long NEVER = Long.MAX_VALUE;

    /** A request and its response. Values are strings, and null means absent. */
    public sealed interface Kind {
        /** Applies the operation to {@code before}. Throws {@link Impossible} if the response contradicts that value. */
        @Nullable
        String after(@Nullable String before, boolean answered) throws Impossible;
    }

    /** Thrown if a response is inconsistent with the current value. */
    public static final class Impossible extends Exception {
        private static final long serialVersionUID = 1L;

        Impossible() {
            super("the answer cannot come from that value", null, false, false);
        }
    }

    /**
     * A read.
     *
     * @param found null if there was none
     */
    public record Get(@Nullable String found) implements Kind {
        @Override
        public @Nullable String after(@Nullable String before, boolean answered) throws Impossible {
            return require(!answered || java.util.Objects.equals(before, found), before);
        }
    }

    /** A put, or with null a remove. */
    public record Put(@Nullable String value) implements Kind {
        @Override
        public @Nullable String after(@Nullable String before, boolean answered) {
            return value;
        }
    }

    /**
     * An increment. An absent value counts as 0.
     *
     * @param result the new value in the response
     */
    public record Incr(long by, long result) implements Kind {
        @Override
        public @Nullable String after(@Nullable String before, boolean answered) throws Impossible {
            long next = (before == null ? 0 : Long.parseLong(before)) + by;
            return require(!answered || next == result, Long.toString(next));
        }
    }

    /**
     * Sets a value if the current one equals {@code expected}. Null means absent.
     *
     * @param isSet whether the response reported success
     */
    public record CheckAndSet(
            @Nullable String expected, @Nullable String value, boolean isSet) implements Kind {
        @Override
        public @Nullable String after(@Nullable String before, boolean answered) throws Impossible {
            boolean matches = java.util.Objects.equals(before, expected);
            return require(!answered || matches == isSet, matches ? value : before);
        }
    }

    /** Returns true if the client received a response. */
    public boolean isAnswered() {
        return endedAt != NEVER;
    }

    private static @Nullable String require(boolean holds, @Nullable String value) throws Impossible {
        if (!holds) {
            throw new Impossible();
        }
        return value;
    }
}

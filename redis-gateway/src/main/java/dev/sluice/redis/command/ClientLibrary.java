package dev.sluice.redis.command;

import java.util.stream.Stream;

/** The Redis clients whose default timeouts are known, by the name that they send with {@code CLIENT SETINFO}. */
public enum ClientLibrary {
    /** Since release 8, resends a whole pipeline after 5 s without a reply. */
    REDIS_PY("redis-py", 3_500),
    /** Resends a whole pipeline unless it has all replies within 3 s; 5 s in the latest releases. */
    GO_REDIS("go-redis", 2_500),
    /** Closes the connection after 2 s without a reply, and does not resend. */
    JEDIS("jedis", 1_700),
    /** Waits 60 s, and resends only after a lost connection. */
    LETTUCE("lettuce", 4_000),
    /** Has no timeout, and resends only after a lost connection. */
    IOREDIS("ioredis", 4_000),
    /** Waits at least 5 s, and does not resend. */
    NODE_REDIS("node-redis", 4_000),
    /** May be an old release of any of them. */
    UNKNOWN("", 2_500);

    public static final int WRITE_TIMEOUT_MS_MAX =
            Stream.of(values()).mapToInt(each -> each.writeTimeoutMs).max().orElseThrow();

    private final String prefix;
    private final int writeTimeoutMs;

    ClientLibrary(String prefix, int writeTimeoutMs) {
        this.prefix = prefix;
        this.writeTimeoutMs = writeTimeoutMs;
    }

    /** Frameworks append their own name to that of the library. */
    static ClientLibrary named(String lowerCaseName) {
        return Stream.of(values())
                .filter(each -> lowerCaseName.startsWith(each.prefix))
                .findFirst()
                .orElseThrow();
    }

    /** Leaves enough time for an error to reach the client before it gives up. */
    public int writeTimeoutMs() {
        return writeTimeoutMs;
    }

    /** False if a slow read neither ends the connection nor causes a resend. */
    public boolean mayGiveUpSoon() {
        return this != LETTUCE && this != IOREDIS && this != NODE_REDIS;
    }
}

package dev.sluice.redis.command;

import dev.sluice.common.time.Clock;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The figures that {@code INFO} and {@code SLOWLOG} report. Thread-safe once all fields are added. */
public final class ServerStats {
    private record Usage(LongAdder calls, LongAdder micros) {}

    private final Map<String, Map<String, Supplier<?>>> sections = new LinkedHashMap<>();
    private final Map<String, Usage> byCommand = new ConcurrentHashMap<>();
    private final SlowLog slowLog;

    public ServerStats(long slowMs, Clock clock) {
        slowLog = new SlowLog(slowMs, clock);
        long startMs = clock.nowMs();
        add("Server", "redis_version", () -> ServerCommands.REDIS_VERSION);
        add("Server", "server_name", () -> "sluice");
        add("Server", "redis_mode", () -> "standalone");
        add("Server", "uptime_in_seconds", () -> (clock.nowMs() - startMs) / 1000);
        add("Clients", "blocked_clients", () -> 0);
        add("Persistence", "loading", () -> 0);
        add("Replication", "role", () -> "master");
        add("Replication", "connected_slaves", () -> 0);
        add("Cluster", "cluster_enabled", () -> 0);
        add("Stats", "evicted_keys", () -> 0);
    }

    public void add(String section, String field, Supplier<?> value) {
        sections.computeIfAbsent(section, any -> new LinkedHashMap<>()).put(field, value);
    }

    public SlowLog slowLog() {
        return slowLog;
    }

    public void count(Call call, long micros) {
        Usage usage = byCommand.get(call.name);
        if (usage == null) {
            usage = byCommand.computeIfAbsent(call.name, any -> new Usage(new LongAdder(), new LongAdder()));
        }
        usage.calls().increment();
        usage.micros().add(micros);
    }

    /** Returns the text of the sections whose lowercase names match. */
    String info(Predicate<String> isWanted) {
        StringJoiner text = new StringJoiner("\r\n");
        sections.forEach((name, fields) -> {
            if (isWanted.test(name.toLowerCase(Locale.ROOT))) {
                StringBuilder section = new StringBuilder("# " + name + "\r\n");
                fields.forEach((field, value) -> section.append(field + ":" + value.get() + "\r\n"));
                text.add(section);
            }
        });
        if (isWanted.test("commandstats")) {
            StringBuilder section = new StringBuilder("# Commandstats\r\n");
            new TreeMap<>(byCommand).forEach((name, usage) -> {
                long calls = usage.calls().sum();
                long micros = usage.micros().sum();
                section.append(String.format(
                        Locale.ROOT,
                        "cmdstat_%s:calls=%d,usec=%d,usec_per_call=%.2f\r\n",
                        name,
                        calls,
                        micros,
                        (double) micros / Math.max(1, calls)));
            });
            text.add(section);
        }
        return text.toString();
    }
}

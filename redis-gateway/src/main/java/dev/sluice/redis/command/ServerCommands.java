package dev.sluice.redis.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.common.time.Clock;
import dev.sluice.redis.resp.ReplyWriter;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The commands about the server, with as much content as clients need when they connect. */
final class ServerCommands {
    /** The version of Redis that has all served commands. Clients choose features by it. */
    static final String REDIS_VERSION = "7.4.0";

    private static final Set<String> ALL_SECTIONS = Set.of("all", "default", "everything");

    private ServerCommands() {}

    static Step ping(Arguments args) {
        if (args.size() > 2) {
            throw CommandException.arity("ping");
        }
        return args.size() == 1 ? reads -> out -> out.status("PONG") : reads -> out -> out.bulk(args.get(1));
    }

    static Step select(Arguments args) {
        return args.integer(1) == 0 ? Session.OK : Step.failing("ERR DB index is out of range");
    }

    static Step time(Clock clock) {
        return reads -> out -> {
            long nowMs = clock.wallMs();
            out.array(2);
            out.bulk(Long.toString(nowMs / 1000));
            out.bulk(Long.toString(nowMs % 1000 * 1000));
        };
    }

    /** A primary without replicas, as in {@code INFO} and {@code HELLO}. */
    static Step role() {
        return reads -> out -> {
            out.array(3);
            out.bulk("master");
            out.integer(0);
            out.array(0);
        };
    }

    static Reply dbsize(Reads reads, Supplier<CompletableFuture<Long>> keyCount) {
        Supplier<Long> keys = reads.cached(keyCount);
        return out -> out.integer(keys.get());
    }

    static Step info(Arguments args, ServerStats stats, Supplier<CompletableFuture<OptionalLong>> keyCount) {
        Set<String> wanted =
                IntStream.range(1, args.size()).mapToObj(args::keyword).collect(Collectors.toSet());
        boolean wantsAll = wanted.isEmpty() || !Collections.disjoint(wanted, ALL_SECTIONS);
        Predicate<String> isWanted = section -> wantsAll || wanted.contains(section);
        if (!wantsAll && !wanted.contains("keyspace")) {
            return reads -> out -> out.verbatim(stats.info(isWanted));
        }
        return reads -> {
            Supplier<OptionalLong> keys = reads.cached(keyCount);
            return out -> {
                String text = stats.info(isWanted);
                long count = keys.get().orElse(0);
                out.verbatim(text + (text.isEmpty() ? "" : "\r\n") + "# Keyspace\r\n"
                        + (count == 0 ? "" : "db0:keys=" + count + ",expires=0,avg_ttl=0\r\n"));
            };
        };
    }

    static Step config(Arguments args, SlowLog slowLog) {
        Map<String, String> settings = new TreeMap<>(Map.of("appendonly", "no", "databases", "1", "save", ""));
        settings.put("slowlog-log-slower-than", Long.toString(slowLog.thresholdMicros));
        settings.put("slowlog-max-len", Integer.toString(SlowLog.ENTRIES_MAX));
        List<String> names = settings.keySet().stream()
                .filter(name -> IntStream.range(2, args.size())
                        .anyMatch(at -> new Glob(args.keyword(at).getBytes(ISO_8859_1)).matches(name.getBytes(UTF_8))))
                .toList();
        return reads -> out -> {
            out.map(names.size());
            for (String name : names) {
                out.bulk(name);
                out.bulk(settings.getOrDefault(name, ""));
            }
        };
    }

    static Step command(Arguments args, Map<String, Commands.Command> commands) {
        Reply reply = switch (args.size() == 1 ? "info" : args.keyword(1)) {
            case "count" -> out -> out.integer(commands.size());
            case "docs" -> out -> out.map(0);
            case "list" ->
                out -> {
                    out.array(commands.size());
                    commands.keySet().forEach(out::bulk);
                };
            default ->
                out -> {
                    List<String> names = args.size() <= 2
                            ? List.copyOf(commands.keySet())
                            : IntStream.range(2, args.size())
                                    .mapToObj(args::keyword)
                                    .toList();
                    out.array(names.size());
                    names.forEach(name -> describe(commands.get(name), out));
                };
        };
        return reads -> reply;
    }

    private static void describe(Commands.@Nullable Command command, ReplyWriter out) {
        if (command == null) {
            out.nil();
            return;
        }
        int firstKey = command.lastKey() == 0 ? 0 : 1;
        out.array(10);
        out.bulk(command.name());
        out.integer(command.arity());
        out.set(1);
        out.status(
                command.kind() == Commands.Kind.READ
                        ? "readonly"
                        : command.kind() == Commands.Kind.WRITE ? "write" : "fast");
        out.integer(firstKey);
        out.integer(command.lastKey());
        out.integer((long) firstKey * command.keyStep());
        // ACL categories, tips, key specifications and subcommands.
        for (int i = 0; i < 4; i++) {
            out.set(0);
        }
    }
}

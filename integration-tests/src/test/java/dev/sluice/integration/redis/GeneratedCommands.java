package dev.sluice.integration.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Generates data and commands with binary keys, for which the gateway must answer as Valkey does. */
final class GeneratedCommands {
    private static final String LETTERS = "ab:*\\[\r\n \0\u00ff\u0080";
    private static final List<String> PATTERN_PARTS =
            List.of("*", "*", "?", "a", "b", ":", "[ab]", "[^a]", "[a-c]", "\\*", "\\\\", "\u00ff");

    final Map<String, String> strings = new TreeMap<>();
    final Map<String, Map<String, String>> hashes = new TreeMap<>();

    private final Random random;
    private final String prefix;

    /** @param prefix the start of each key */
    GeneratedCommands(long seed, String prefix) {
        this.random = new Random(seed);
        this.prefix = prefix;
        for (int i = 0; i < 100; i++) {
            strings.put(word() + "s", random.nextInt(8) == 0 ? "" : word() + word());
            Map<String, String> fields = hashes.computeIfAbsent(word() + "h", any -> new TreeMap<>());
            for (int left = random.nextInt(1, 30); left > 0; left--) {
                fields.put(word(), random.nextInt(8) == 0 ? "" : word());
            }
        }
    }

    String pattern(String start) {
        return start
                + IntStream.range(0, random.nextInt(1, 5))
                        .mapToObj(i -> any(PATTERN_PARTS))
                        .collect(Collectors.joining());
    }

    /** Returns a pipeline, part of which may be a transaction. */
    List<List<String>> pipeline() {
        List<List<String>> commands = new ArrayList<>();
        for (int left = random.nextInt(1, 40); left > 0; left--) {
            List<String> words = new ArrayList<>(command());
            if (random.nextInt(40) == 0 && words.size() > 1) {
                words.remove(words.size() - 1);
            }
            commands.add(words);
        }
        return commands;
    }

    private List<String> command() {
        String string = prefix + word() + "s";
        String hash = prefix + word() + "h";
        String key = random.nextBoolean() ? string : hash;
        String field = random.nextInt(20) == 0 ? "" : word();
        return switch (random.nextInt(14)) {
            case 0 -> List.of(any(List.of("GET", "get", "STRLEN")), string);
            case 1 -> List.of("MGET", string, hash, prefix + word() + "s", string);
            case 2 -> List.of(any(List.of("GETRANGE", "SUBSTR")), string, number(), number());
            case 3, 4 -> List.of(any(List.of("HGET", "HEXISTS", "HSTRLEN")), hash, field);
            case 5, 6 -> List.of("HMGET", hash, word(), field, word(), field);
            case 7, 8 -> List.of(any(List.of("HGETALL", "HKEYS", "HVALS", "HLEN")), hash);
            case 9 -> List.of(any(List.of("EXISTS", "TOUCH")), key, hash, key);
            case 10 -> List.of(any(List.of("TYPE", "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME")), key);
            case 11 ->
                List.of(any(List.of("HTTL", "HPTTL", "HEXPIRETIME")), hash, "FIELDS", "3", word(), field, word());
            case 12 ->
                any(List.of(
                        List.of("PING"),
                        List.of("PING", field),
                        List.of("ECHO", field),
                        List.of("SELECT", "0"),
                        List.of("NOSUCH"),
                        List.of("AUTH", "default", field),
                        List.of("CLIENT", "NOSUCH"),
                        List.of("CONFIG", "GET", "appendonly"),
                        List.of("CLIENT", "GETNAME"),

                        // Valkey checks a name only up to its first zero byte.
                        List.of("CLIENT", "SETNAME", field.replace("\0", ""))));
            default -> List.of(any(List.of("MULTI", "MULTI", "EXEC", "EXEC", "EXEC", "DISCARD")));
        };
    }

    private String number() {
        return random.nextInt(10) == 0
                ? any(List.of("x", "01", "+1", "9223372036854775807", "-9223372036854775808"))
                : "" + random.nextInt(-6, 7);
    }

    private String word() {
        return IntStream.range(0, random.nextInt(1, 3))
                .mapToObj(i -> "" + LETTERS.charAt(random.nextInt(LETTERS.length())))
                .collect(Collectors.joining());
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}

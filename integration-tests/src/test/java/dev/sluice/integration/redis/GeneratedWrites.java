package dev.sluice.integration.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates writes, and reads between them, on so few keys that they collide. Times are far from now, so that no reply depends on speed. */
final class GeneratedWrites {
    private static final List<String> NAMES = List.of("s1", "s2", "s\u00ff", "h1", "h2", "h\u00ff", "any1", "any2");

    private final Random random;
    private final String prefix;

    GeneratedWrites(long seed, String prefix) {
        this.random = new Random(seed);
        this.prefix = prefix + "w";
    }

    List<String> keys() {
        return NAMES.stream().map(name -> prefix + name).toList();
    }

    /** Returns a pipeline that leaves no transaction open. */
    List<List<String>> pipeline() {
        List<List<String>> commands = new ArrayList<>();
        for (int left = random.nextInt(1, 30); left > 0; left--) {
            List<String> words = new ArrayList<>(random.nextInt(3) == 0 ? read() : write());
            // Valkey ignores malformed options of HSCAN if the key is missing, whereas the gateway always refuses them.
            if (random.nextInt(60) == 0 && words.size() > 1 && !words.get(0).equals("HSCAN")) {
                words.remove(words.size() - 1);
            }
            commands.add(words);
        }
        for (int at = random.nextInt(20); at < commands.size(); at += random.nextInt(1, 20)) {
            commands.add(at, List.of("MULTI"));
            at = random.nextInt(at, commands.size()) + 1;
            commands.add(at, List.of(random.nextInt(10) == 0 ? "DISCARD" : "EXEC"));
        }
        return commands;
    }

    /** Only writes meet keys of the other type. */
    private List<String> read() {
        String string = keys().get(random.nextInt(3));
        String hash = keys().get(random.nextInt(3, 6));
        return switch (random.nextInt(7)) {
            case 0 -> List.of(any("GET", "STRLEN"), string);
            case 1 -> List.of(any("MGET", "EXISTS"), key(), string, key());
            case 2 -> List.of(any("HGET", "HEXISTS"), hash, field());
            case 3 -> List.of("HMGET", hash, field(), field());
            case 4 -> List.of("HLEN", hash);
            case 5 -> List.of("HSCAN", hash, "0", "MATCH", field());
            default -> List.of(any("TYPE", "EXPIRETIME"), key());
        };
    }

    private List<String> write() {
        String string = prefix + any("s1", "s2", "s\u00ff", "any1", "any2");
        String hash = prefix + any("h1", "h2", "h\u00ff", "any1", "any2");
        return switch (random.nextInt(20)) {
            case 0, 1, 2 ->
                with(
                        List.of("SET", string, value()),
                        "NX",
                        "XX",
                        "GET",
                        "get",
                        "KEEPTTL",
                        "IFEQ 7",
                        "EXAT " + time(),
                        "PXAT " + time() + "000",
                        "EX 0",
                        "PX x");
            case 3 -> List.of("SETNX", string, value());
            case 4 -> List.of("MSET", string, value(), keys().get(0), value());
            case 5, 6 -> List.of(any("HSET", "HMSET"), hash, field(), value(), field(), value());
            case 7 -> List.of(any("HSETNX", "HINCRBY"), hash, field(), value());
            case 8 -> List.of("HDEL", hash, field(), field(), any("", "a"));
            case 9 -> List.of(any("DEL", "UNLINK"), key(), key());
            case 10 -> List.of(any("INCR", "DECR"), string);
            case 11 -> List.of(any("INCRBY", "DECRBY"), string, value());
            case 12, 13 -> with(List.of("EXPIREAT", key(), time()), "NX", "XX", "GT", "LT");
            case 14 -> List.of(any("EXPIRE", "PEXPIRE"), key(), any("0", "-5", "x", "9223372036854775807"));
            case 15 -> List.of(any("SETEX", "PSETEX"), string, any("0", "-1", "x", "9223372036854775807"), value());
            case 16, 17 -> List.of("INCRBYFLOAT", string, random.nextInt(4) == 0 ? value() : number());
            // Valkey checks the increment of a field before the key's type.
            case 18 -> List.of("HINCRBYFLOAT", hash, field(), number());
            default -> List.of("PERSIST", key());
        };
    }

    private List<String> with(List<String> command, String... options) {
        List<String> words = new ArrayList<>(command);
        for (int left = random.nextInt(3); left > 0; left--) {
            words.addAll(List.of(any(options).split(" ", -1)));
        }
        return words;
    }

    /** On other processors, Valkey rounds differently. */
    private String number() {
        return System.getProperty("os.arch").equals("amd64") && random.nextBoolean()
                ? random.nextInt(-9999, 9999) + "." + random.nextInt(1000) + "e" + random.nextInt(-20, 20)
                : any("1.5", "-.25", "5.0E3", "7.", "0x1.8p1", "-0");
    }

    private String time() {
        return any("4100000000", "4200000000", "4300000000", "1000");
    }

    private String key() {
        return keys().get(random.nextInt(NAMES.size()));
    }

    private String field() {
        return any("a", "b", "c", "\u00ff\u00ff");
    }

    private String value() {
        return any(
                "7",
                "7",
                "-3",
                "0",
                "",
                "text\r\n",
                "07",
                " 1",
                "+1",
                "-0",
                "0x1",
                "9223372036854775807",
                "-9223372036854775808");
    }

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}

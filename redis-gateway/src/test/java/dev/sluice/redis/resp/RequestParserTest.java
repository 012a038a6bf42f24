package dev.sluice.redis.resp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.testing.Effort;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RequestParserTest {
    private static final int LIMIT = 8192;
    private static final byte[] SYNTAX = "*$\r\n-0123456789 \"'\\x".getBytes(UTF_8);

    static LongStream seeds() {
        long first = Long.getLong("sluice.seeds.first", 0);
        return LongStream.range(first, first + Effort.seeds(10, 500));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void requestsSurviveAnySplitting(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 100; round++) {
            List<String> sent = new ArrayList<>();
            byte[] input = requests(random, sent);
            assertThat(parse(input, random)).isEqualTo(sent);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void damagedInputGivesTheSameBoundedResultInAnyPieces(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 500; round++) {
            byte[] input = requests(random, new ArrayList<>());
            for (int damage = random.nextInt(1, 5); damage > 0; damage--) {
                int at = random.nextInt(random.nextBoolean() ? Math.min(input.length, 12) : input.length);
                input[at] = random.nextInt(4) == 0 ? (byte) random.nextInt() : SYNTAX[random.nextInt(SYNTAX.length)];
            }
            assertThat(parse(input, random)).isEqualTo(parse(input, null));
        }
    }

    @Test
    void inlineRequestsFollowTheQuotingOfRedisCli() {
        assertThat(parse("\r\n get  \"a b\\x41\\n\" 'c\\'\\n' \"\"\r\n".getBytes(UTF_8), null))
                .containsExactly(print(Stream.of("get", "a bA\n", "c'\\n", "")
                        .map(word -> word.getBytes(UTF_8))
                        .toArray(byte[][]::new)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "*1\r\n$-1\r\n",
                "*1\r\n:1\r\n",
                "*1\r\n$1\r\nab\r\n",
                "*\r\n",
                "*99999999999\r\n",
                "*9999999999\r\n",
                "*1\r\n$4294967297\r\n",
                "*1\r\n$8192\r\n",
                "get \"a\n",
                "get \"a\"b\n"
            })
    void malformedAndOversizedRequestsAreRefused(String input) {
        assertThat(parse(input.getBytes(UTF_8), null))
                .singleElement()
                .asString()
                .startsWith("refused: ");
    }

    @Test
    void anEndlessLineIsRefused() {
        assertThat(parse("a".repeat(LIMIT + 1).getBytes(UTF_8), null))
                .singleElement()
                .asString()
                .contains("exceeds the limit");
    }

    private static byte[] requests(Random random, List<String> printed) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (int left = random.nextInt(1, 5); left > 0; left--) {
            boolean isInline = random.nextInt(5) == 0;
            byte[][] words = new byte[random.nextInt(1, 5)][];
            bytes.writeBytes((isInline ? "" : "*" + words.length + "\r\n").getBytes(UTF_8));
            for (int i = 0; i < words.length; i++) {
                words[i] = new byte[random.nextInt(!isInline && random.nextInt(10) == 0 ? 2000 : 12)];
                random.nextBytes(words[i]);
                if (isInline) {
                    bytes.writeBytes(
                            ("\"" + HexFormat.of().withPrefix("\\x").formatHex(words[i]) + "\" ").getBytes(UTF_8));
                } else {
                    bytes.writeBytes(("$" + words[i].length + "\r\n").getBytes(UTF_8));
                    bytes.writeBytes(words[i]);
                    bytes.writeBytes("\r\n".getBytes(UTF_8));
                }
            }
            bytes.writeBytes((isInline ? "\r\n" : "").getBytes(UTF_8));
            printed.add(print(words));
        }
        return bytes.toByteArray();
    }

    /** Returns the requests and the refusal, if any. Without a generator, the input arrives in one piece. */
    private static List<String> parse(byte[] input, @Nullable Random splits) {
        List<String> events = new ArrayList<>();
        RequestParser parser = new RequestParser(new RequestParser.Handler() {
            @Override
            public long requestBytesMax() {
                return LIMIT;
            }

            @Override
            public boolean onRequest(byte[][] arguments, long bytes) {
                assertThat(bytes).isBetween(1L, (long) LIMIT);
                return events.add(print(arguments));
            }
        });
        try {
            for (int at = 0; at < input.length; ) {
                int size = splits == null ? input.length : 1 + splits.nextInt(splits.nextBoolean() ? 3 : 300);
                int end = Math.min(input.length, at + size);
                parser.parse(Arrays.copyOfRange(input, at, end), end - at);
                assertThat(parser.heldBytes()).isBetween(0L, 2L * LIMIT + 2);
                at = end;
            }
        } catch (ProtocolException e) {
            events.add("refused: " + e.getMessage());
        }
        return events;
    }

    private static String print(byte[][] words) {
        return Arrays.stream(words).map(HexFormat.of()::formatHex).toList().toString();
    }
}

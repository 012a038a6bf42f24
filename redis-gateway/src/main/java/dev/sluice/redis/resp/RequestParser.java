package dev.sluice.redis.resp;

import java.util.Arrays;
import java.util.List;

/** Parses the requests of one connection, which may arrive in pieces of any size. A request is an array of bulk strings, or an inline line. */
public final class RequestParser {
    /** The memory of an argument besides its content. */
    private static final int ARGUMENT_OVERHEAD = 24;

    private static final int INLINE_BYTES_MAX = 64 << 10;
    private static final int DIGITS_MAX = 10;
    private static final int SHORT_DIGITS_MAX = 4;

    /** Arrays start at most this large, and grow as their content arrives. */
    private static final int FIRST_CAPACITY = 1024;

    private static final byte[] NO_BYTES = {};
    private static final byte[][] NO_ARGUMENTS = {};

    /** Receives the requests. */
    public interface Handler {
        /** The size limit of the next request, counted like {@link #heldBytes}. */
        long requestBytesMax();

        /** Returns false to ignore the rest of the input. */
        boolean onRequest(byte[][] arguments, long bytes);
    }

    private enum State {
        START,
        COUNT,
        DOLLAR,
        LENGTH,
        CONTENT,
        CR,
        LF,
        INLINE
    }

    private final Handler handler;
    private State state = State.START;
    private long limit;
    private long declaredBytes;

    private long number;
    private int digits;
    private boolean isNegative;
    private boolean hasCr;

    private byte[][] arguments = NO_ARGUMENTS;
    private int count;
    private int parsed;

    private byte[] content = NO_BYTES;
    private int length;
    private int filled;

    public RequestParser(Handler handler) {
        this.handler = handler;
    }

    /** The memory that the incomplete request occupies. */
    public long heldBytes() {
        return state == State.START
                ? 0
                : declaredBytes - (long) (count - parsed) * ARGUMENT_OVERHEAD - length + content.length;
    }

    /** Consumes the first {@code end} bytes. Must not be called again after a failure, or after the handler has returned false. */
    public void parse(byte[] input, int end) throws ProtocolException {
        int at = 0;
        while (at < end) {
            switch (state) {
                case START -> {
                    limit = handler.requestBytesMax();
                    declaredBytes = 0;
                    state = input[at] == '*' ? State.COUNT : State.INLINE;
                    at += state == State.COUNT ? 1 : 0;
                }
                case COUNT -> {
                    if (endsNumber(input[at++], "multibulk")) {
                        beginArray();
                    }
                }
                case DOLLAR -> {
                    at = takeWholeArguments(input, at, end);
                    if (parsed == count) {
                        if (!emit(arguments)) {
                            return;
                        }
                    } else if (at < end) {
                        expect(input[at++], '$', "'$'", State.LENGTH);
                    }
                }
                case LENGTH -> {
                    if (endsNumber(input[at++], "bulk")) {
                        beginArgument();
                    }
                }
                case CONTENT -> {
                    int taken = Math.min(end - at, length - filled);
                    append(input, at, taken, length);
                    at += taken;
                    state = filled == length ? State.CR : State.CONTENT;
                }
                case CR -> expect(input[at++], '\r', "the end of the bulk string", State.LF);
                case LF -> {
                    expect(input[at++], '\n', "the end of the bulk string", State.DOLLAR);
                    if (!endArgument()) {
                        return;
                    }
                }
                case INLINE -> {
                    if (input[at] != '\n') {
                        appendInline(input, at);
                    } else if (!endInline()) {
                        return;
                    }
                    at++;
                }
            }
        }
    }

    /** A shortcut for short arguments that have arrived whole and are well-formed. Returns the position of the first other one. */
    private int takeWholeArguments(byte[] input, int from, int end) throws ProtocolException {
        int at = from;
        while (parsed < count && at < end && input[at] == '$') {
            int next = at + 1;
            int size = 0;
            for (; next < end && next - at <= SHORT_DIGITS_MAX && input[next] >= '0' && input[next] <= '9'; next++) {
                size = 10 * size + input[next] - '0';
            }
            int stop = next + 2 + size;
            if (next == at + 1 || stop + 2 > end || !isLineEnd(input, next) || !isLineEnd(input, stop)) {
                break;
            }
            declare(size);
            add(Arrays.copyOfRange(input, next + 2, stop));
            at = stop + 2;
        }
        return at;
    }

    private static boolean isLineEnd(byte[] input, int at) {
        return input[at] == '\r' && input[at + 1] == '\n';
    }

    private void expect(byte found, char expected, String name, State next) throws ProtocolException {
        if (found != expected) {
            throw new ProtocolException("expected " + name);
        }
        state = next;
    }

    private boolean endsNumber(byte next, String kind) throws ProtocolException {
        if (hasCr && next == '\n') {
            number = isNegative ? -number : number;
            digits = 0;
            isNegative = false;
            hasCr = false;
            return true;
        }
        if (!hasCr && next >= '0' && next <= '9' && digits < DIGITS_MAX) {
            number = (digits++ == 0 ? 0 : 10 * number) + (next - '0');
        } else if (!hasCr && next == '\r' && digits > 0) {
            hasCr = true;
        } else if (next == '-' && digits == 0 && !isNegative) {
            isNegative = true;
        } else {
            throw new ProtocolException("invalid " + kind + " length");
        }
        return false;
    }

    private void beginArray() throws ProtocolException {
        if (number <= 0) {
            state = State.START;
            return;
        }
        declare(number * ARGUMENT_OVERHEAD);
        count = (int) number;
        arguments = new byte[Math.min(count, FIRST_CAPACITY)][];
        state = State.DOLLAR;
    }

    private void beginArgument() throws ProtocolException {
        if (number < 0) {
            throw new ProtocolException("invalid bulk length");
        }
        declare(number);
        length = (int) number;
        content = new byte[Math.min(length, FIRST_CAPACITY)];
        state = State.CONTENT;
    }

    private void declare(long bytes) throws ProtocolException {
        if (declaredBytes + bytes > limit) {
            throw new ProtocolException("the request exceeds the limit of " + limit + " bytes");
        }
        declaredBytes += bytes;
    }

    private void append(byte[] input, int from, int bytes, int capacityMax) {
        if (filled + bytes > content.length) {
            content = Arrays.copyOf(content, (int) Math.min(capacityMax, 2L * (filled + bytes)));
        }
        System.arraycopy(input, from, content, filled, bytes);
        filled += bytes;
    }

    private void add(byte[] argument) {
        if (parsed == arguments.length) {
            arguments = Arrays.copyOf(arguments, Math.min(count, 2 * parsed));
        }
        arguments[parsed++] = argument;
    }

    private boolean endArgument() {
        add(content);
        clearContent();
        return parsed < count || emit(arguments);
    }

    private void appendInline(byte[] input, int at) throws ProtocolException {
        if (filled >= Math.min(limit, INLINE_BYTES_MAX)) {
            throw new ProtocolException("the inline request exceeds the limit of " + filled + " bytes");
        }
        append(input, at, 1, INLINE_BYTES_MAX);
    }

    private boolean endInline() throws ProtocolException {
        List<byte[]> words = InlineRequest.split(content, filled);
        clearContent();
        for (byte[] word : words) {
            declare(word.length + (long) ARGUMENT_OVERHEAD);
        }
        state = State.START;
        return words.isEmpty() || emit(words.toArray(NO_ARGUMENTS));
    }

    private void clearContent() {
        content = NO_BYTES;
        length = 0;
        filled = 0;
    }

    private boolean emit(byte[][] request) {
        arguments = NO_ARGUMENTS;
        count = 0;
        parsed = 0;
        state = State.START;
        return handler.onRequest(request, declaredBytes);
    }
}

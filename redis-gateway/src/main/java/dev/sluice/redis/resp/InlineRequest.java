package dev.sluice.redis.resp;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;

/** Splits a typed command line into words, with the quoting rules of {@code redis-cli}. */
final class InlineRequest {
    private final byte[] line;
    private final int end;
    private final ByteArrayOutputStream word = new ByteArrayOutputStream();
    private int at;

    private InlineRequest(byte[] line, int end) {
        this.line = line;
        this.end = end;
    }

    static List<byte[]> split(byte[] line, int end) throws ProtocolException {
        InlineRequest request = new InlineRequest(line, end);
        List<byte[]> words = new ArrayList<>();
        while (request.at < end) {
            if (request.isAtWordEnd()) {
                request.at++;
            } else {
                words.add(request.word());
            }
        }
        return words;
    }

    private boolean isAtWordEnd() {
        return at == end || line[at] == ' ' || line[at] == '\t' || line[at] == '\r';
    }

    private byte[] word() throws ProtocolException {
        word.reset();
        while (!isAtWordEnd()) {
            byte next = line[at++];
            if (next == '"' || next == '\'') {
                quoted(next);
            } else {
                word.write(next);
            }
        }
        return word.toByteArray();
    }

    private void quoted(byte quote) throws ProtocolException {
        while (at < end && line[at] != quote) {
            byte next = line[at++];
            boolean isEscape = next == '\\' && at < end && (quote == '"' || line[at] == quote);
            word.write(isEscape ? escaped() : next);
        }
        if (at++ == end || !isAtWordEnd()) {
            throw new ProtocolException("unbalanced quotes in request");
        }
    }

    private int escaped() {
        byte next = line[at++];
        if (next == 'x' && at + 1 < end && digit(at) >= 0 && digit(at + 1) >= 0) {
            at += 2;
            return 16 * digit(at - 2) + digit(at - 1);
        }
        int control = "nrtba".indexOf(next);
        return control < 0 ? next : "\n\r\t\b\7".charAt(control);
    }

    private int digit(int index) {
        return Character.digit(line[index] & 0xff, 16);
    }
}

package dev.sluice.bulkload.input.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class InputBytesTest {
    @Test
    void seekingDoesNotReadTheSkippedBytes() throws Exception {
        byte[] text = new byte[32 * InputBytes.BUFFER_BYTES];
        int place = text.length - 100;
        text[place] = 'x';
        AtomicLong bytesRead = new AtomicLong();
        try (InputBytes in = InputBytes.open(() -> counted(text, bytesRead), "a", text.length, Optional.empty())) {
            in.moveTo(place);
            assertThat(in.textOffset()).isEqualTo(place);
            assertThat(in.next()).isEqualTo('x');
            assertThat(in.bytesRead()).isEqualTo(text.length);
        }
        assertThat(bytesRead.get()).isLessThan(text.length / 4);
    }

    private static InputStream counted(byte[] text, AtomicLong bytesRead) {
        return new ByteArrayInputStream(text) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
                int read = super.read(target, offset, length);
                bytesRead.addAndGet(Math.max(read, 0));
                return read;
            }
        };
    }
}

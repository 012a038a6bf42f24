package dev.sluice.dist.logging;

import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import org.jspecify.annotations.Nullable;

/**
 * The encoder for {@link Logging#QUIET}. It compiles its pattern lazily, because that loads the time zone database and most tools never
 * log.
 */
final class LazyPatternEncoder extends EncoderBase<ILoggingEvent> {
    private static final byte[] NOTHING = {};

    private @Nullable PatternLayoutEncoder lines;

    @Override
    public byte[] headerBytes() {
        return NOTHING;
    }

    @Override
    public synchronized byte[] encode(ILoggingEvent event) {
        if (lines == null) {
            lines = new PatternLayoutEncoder();
            lines.setContext(getContext());
            lines.setPattern("%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level [%thread] %logger{20}: %msg%n");
            lines.start();
        }
        return lines.encode(event);
    }

    @Override
    public byte[] footerBytes() {
        return NOTHING;
    }
}

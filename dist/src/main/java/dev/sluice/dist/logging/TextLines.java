package dev.sluice.dist.logging;

import static dev.sluice.common.text.ControlCharacters.escape;

import ch.qos.logback.classic.pattern.Abbreviator;
import ch.qos.logback.classic.pattern.TargetLengthBasedClassNameAbbreviator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import dev.sluice.common.text.Secrets;
import dev.sluice.common.time.LocalTimeZone;
import java.nio.charset.StandardCharsets;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Encodes each log event as one line of text, followed by any stack trace. Control characters are escaped, so names and values cannot
 * forge a line. Credentials are redacted.
 */
public final class TextLines extends EncoderBase<ILoggingEvent> {
    private static final byte[] NOTHING = {};

    /** Initialized on first use, because that loads the time zone database and most tools never log. */
    private static final class Formats {
        static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSS", Locale.ROOT)
                .withZone(LocalTimeZone.get());
        static final Abbreviator LOGGER = new TargetLengthBasedClassNameAbbreviator(20);
    }

    @Override
    public byte[] headerBytes() {
        return NOTHING;
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        String level = event.getLevel().toString();
        IThrowableProxy failure = event.getThrowableProxy();
        String text = Formats.TIME.format(event.getInstant()) + " " + level + (level.length() < 5 ? "  [" : " [")
                + escape(event.getThreadName()) + "] " + Formats.LOGGER.abbreviate(event.getLoggerName()) + ": "
                + escape(event.getFormattedMessage()) + "\n"
                + (failure == null ? "" : ThrowableProxyUtil.asString(new Escaped(failure)));
        return Secrets.redact(text).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] footerBytes() {
        return NOTHING;
    }

    /** An exception whose message, and those of its causes, are escaped. */
    private record Escaped(IThrowableProxy failure) implements IThrowableProxy {
        @Override
        public @Nullable String getOverridingMessage() {
            String message = failure.getOverridingMessage();
            return message == null ? null : escape(message);
        }

        @Override
        public String getMessage() {
            return escape(failure.getMessage());
        }

        @Override
        public String getClassName() {
            return failure.getClassName();
        }

        @Override
        public StackTraceElementProxy[] getStackTraceElementProxyArray() {
            return failure.getStackTraceElementProxyArray();
        }

        @Override
        public int getCommonFrames() {
            return failure.getCommonFrames();
        }

        @Override
        public @Nullable IThrowableProxy getCause() {
            IThrowableProxy cause = failure.getCause();
            return cause == null ? null : new Escaped(cause);
        }

        @Override
        public IThrowableProxy[] getSuppressed() {
            IThrowableProxy[] suppressed = failure.getSuppressed();
            return suppressed == null
                    ? new IThrowableProxy[0]
                    : Arrays.stream(suppressed).map(Escaped::new).toArray(IThrowableProxy[]::new);
        }

        @Override
        public boolean isCyclic() {
            return failure.isCyclic();
        }
    }
}

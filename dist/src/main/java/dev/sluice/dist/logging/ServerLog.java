package dev.sluice.dist.logging;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import dev.sluice.common.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Configures a server's log: standard error or rolling files, as text or JSON. */
public final class ServerLog {
    /** The number of log files kept, including the active one. Each holds up to {@link #FILE_BYTES_MAX}. */
    private static final int FILES = 5;

    private static final long FILE_BYTES_MAX = 64L << 20;
    private static final long SIZE_ASKED_MS = 20;
    /** The appender of {@link Logging#SERVER}. */
    private static final String APPENDER = "OUT";

    private ServerLog() {}

    /**
     * Configures logging for the whole process. Throws {@link ConfigException} if the file cannot be written.
     *
     * @param file null for standard error
     */
    public static void use(@Nullable Path file, boolean json) {
        use(file, json, FILE_BYTES_MAX);
    }

    static void use(@Nullable Path file, boolean json, long fileBytesMax) {
        Logging.SERVER.use();
        Logger root = ((LoggerContext) LoggerFactory.getILoggerFactory()).getLogger(Logger.ROOT_LOGGER_NAME);
        OutputStreamAppender<ILoggingEvent> standard = (OutputStreamAppender<ILoggingEvent>) root.getAppender(APPENDER);
        if (json) {
            JsonLines lines = new JsonLines();
            lines.setContext(root.getLoggerContext());
            lines.start();
            standard.setEncoder(lines);
        }
        if (file != null) {
            requireWritable(file);
            root.addAppender(rolling(root.getLoggerContext(), file, standard.getEncoder(), fileBytesMax));
            root.detachAppender(standard);
        }
    }

    private static void requireWritable(Path file) {
        try {
            Files.createDirectories(file.toAbsolutePath().getParent());
            Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)
                    .close();
        } catch (IOException e) {
            throw new ConfigException("--log-file " + file + " cannot be written: " + e);
        }
    }

    private static RollingFileAppender<ILoggingEvent> rolling(
            LoggerContext context, Path file, Encoder<ILoggingEvent> encoder, long fileBytesMax) {
        RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
        appender.setContext(context);
        appender.setName(APPENDER);
        appender.setFile(file.toString());
        appender.setEncoder(encoder);
        FixedWindowRollingPolicy names = new FixedWindowRollingPolicy();
        names.setContext(context);
        names.setParent(appender);
        names.setFileNamePattern(file + ".%i");
        names.setMinIndex(1);
        names.setMaxIndex(FILES - 1);
        names.start();
        SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
        size.setContext(context);
        size.setMaxFileSize(new FileSize(fileBytesMax));
        size.setCheckIncrement(Duration.buildByMilliseconds(SIZE_ASKED_MS));
        size.start();
        appender.setRollingPolicy(names);
        appender.setTriggeringPolicy(size);
        appender.start();
        return appender;
    }
}

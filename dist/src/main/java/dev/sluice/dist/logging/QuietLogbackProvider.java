package dev.sluice.dist.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LogbackServiceProvider;

/**
 * An SLF4J provider that starts Logback in {@link Logging#QUIET} mode, until the command selects another. It skips Logback's search of all
 * jars for a configuration, and is initialized only on first use, which most tools never reach.
 */
public final class QuietLogbackProvider extends LogbackServiceProvider {
    /** Selects this provider for the process. Call it before anything is logged. */
    public static void use() {
        System.setProperty("slf4j.provider", QuietLogbackProvider.class.getName());
        // Otherwise SLF4J prints a notice about the explicit provider to standard error.
        System.setProperty("slf4j.internal.verbosity", "WARN");
    }

    @Override
    public void initialize() {
        LoggerContext context = (LoggerContext) getLoggerFactory();
        context.setName("default");
        context.setMDCAdapter(getMDCAdapter());
        Logging.QUIET.configure(context);
        context.start();
    }
}

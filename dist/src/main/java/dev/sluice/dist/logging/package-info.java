/** Logging configuration for servers and tools. Start with {@link dev.sluice.dist.logging.Logging}. */
@NullMarked
package dev.sluice.dist.logging;

import org.jspecify.annotations.NullMarked;

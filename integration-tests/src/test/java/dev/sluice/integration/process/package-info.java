/** Tests with real processes, signals and restarts. Start with {@link dev.sluice.integration.process.ProcessCluster}. */
@NullMarked
package dev.sluice.integration.process;

import org.jspecify.annotations.NullMarked;

/** Ages a real cluster by months by stepping its clocks. Start with {@link dev.sluice.integration.soak.OldClusterTest}. */
@NullMarked
package dev.sluice.integration.soak;

import org.jspecify.annotations.NullMarked;

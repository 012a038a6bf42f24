/** Ages a real cluster by months by stepping its clocks. Start with {@link dev.sluice.integration.aging.OldClusterTest}. */
@NullMarked
package dev.sluice.integration.aging;

import org.jspecify.annotations.NullMarked;

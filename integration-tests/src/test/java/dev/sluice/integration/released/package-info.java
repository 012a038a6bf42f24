/** Compatibility with earlier releases' data and APIs. Start with {@link dev.sluice.integration.released.StoredDataTest}. */
@NullMarked
package dev.sluice.integration.released;

import org.jspecify.annotations.NullMarked;

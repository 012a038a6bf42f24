/** Tests of loads, checkpoints and epochs on in-process clusters. Start with {@link dev.sluice.integration.load.BulkLoadTest}. */
@NullMarked
package dev.sluice.integration.load;

import org.jspecify.annotations.NullMarked;

/** Injectable clocks, event loops and retry backoff. Start with {@link dev.sluice.common.time.EventLoop}. */
@NullMarked
package dev.sluice.common.time;

import org.jspecify.annotations.NullMarked;

/**
 * Time as something that is given: the clock and the event loop that owners of state run on, and the backoff between retries.
 */
@NullMarked
package dev.sluice.common.time;

import org.jspecify.annotations.NullMarked;

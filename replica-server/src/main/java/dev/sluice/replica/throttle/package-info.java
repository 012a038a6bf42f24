/** The transfer rate budget that a node's loads and learning share. Read {@link dev.sluice.replica.throttle.NodeThrottle} first. */
@NullMarked
package dev.sluice.replica.throttle;

import org.jspecify.annotations.NullMarked;

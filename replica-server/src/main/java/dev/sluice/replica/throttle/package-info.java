/** The transfer rate and the CPU time that a node's background work shares. Read {@link dev.sluice.replica.throttle.NodeThrottle} first. */
@NullMarked
package dev.sluice.replica.throttle;

import org.jspecify.annotations.NullMarked;

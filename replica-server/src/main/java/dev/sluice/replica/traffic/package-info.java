/** Per-replica request counters and rates. Read {@link dev.sluice.replica.traffic.RequestCounts} first. */
@NullMarked
package dev.sluice.replica.traffic;

import org.jspecify.annotations.NullMarked;

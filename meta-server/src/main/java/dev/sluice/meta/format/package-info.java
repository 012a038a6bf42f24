/** Raises the cluster's format version after a rolling upgrade. Start with {@link dev.sluice.meta.format.FormatUpgrader}. */
@NullMarked
package dev.sluice.meta.format;

import org.jspecify.annotations.NullMarked;

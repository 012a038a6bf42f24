/** The entry point and top-level subcommands of the {@code sluice} executable. Start with {@link dev.sluice.dist.Sluice}. */
@NullMarked
package dev.sluice.dist;

import org.jspecify.annotations.NullMarked;

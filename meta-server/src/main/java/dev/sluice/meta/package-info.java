/** Startup, options and metrics of the meta server. Start with {@link dev.sluice.meta.MetaServer}. */
@NullMarked
package dev.sluice.meta;

import org.jspecify.annotations.NullMarked;

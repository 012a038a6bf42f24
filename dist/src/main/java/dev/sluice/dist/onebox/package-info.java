/** Runs a cluster on one machine, in this JVM or as child processes. Start with {@link dev.sluice.dist.onebox.Onebox}. */
@NullMarked
package dev.sluice.dist.onebox;

import org.jspecify.annotations.NullMarked;

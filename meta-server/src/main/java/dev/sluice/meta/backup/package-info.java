/** Copies of the meta state in a block store, from which a recovery takes what the replicas do not know. */
@NullMarked
package dev.sluice.meta.backup;

import org.jspecify.annotations.NullMarked;

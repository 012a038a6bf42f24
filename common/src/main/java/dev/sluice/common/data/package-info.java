/** The encoding of keys and values, and the hash that maps keys to partitions. Start with {@link dev.sluice.common.data.StoredKey}. */
@NullMarked
package dev.sluice.common.data;

import org.jspecify.annotations.NullMarked;

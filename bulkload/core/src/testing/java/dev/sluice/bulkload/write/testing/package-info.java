/** Reads built file sets back, for tests. */
@NullMarked
package dev.sluice.bulkload.write.testing;

import org.jspecify.annotations.NullMarked;

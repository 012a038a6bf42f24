/** Helpers for tests of downloads. */
@NullMarked
package dev.sluice.bulkload.transfer.testing;

import org.jspecify.annotations.NullMarked;

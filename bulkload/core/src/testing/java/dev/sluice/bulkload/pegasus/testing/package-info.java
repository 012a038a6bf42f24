/** Backups as Pegasus makes them, for tests. */
@NullMarked
package dev.sluice.bulkload.pegasus.testing;

import org.jspecify.annotations.NullMarked;

/**
 * Verifies, before anything becomes visible, that the engine can ingest a partition's files and serve them correctly.
 *
 * <p>A published load cannot be aborted, so everything that would make the engine reject a file or serve wrong rows must be detected here.
 * Start with {@link dev.sluice.bulkload.verify.PartitionVerifier}.
 */
@NullMarked
package dev.sluice.bulkload.verify;

import org.jspecify.annotations.NullMarked;

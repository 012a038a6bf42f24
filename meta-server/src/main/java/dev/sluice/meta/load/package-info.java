/**
 * The meta leader's side of bulk loads: handles the client requests, reads manifests, and turns replica reports into journal records. Start
 * with {@link dev.sluice.meta.load.LoadDriver}.
 *
 * <p>{@link dev.sluice.bulkload.load.app.AppLoad} makes the decisions. This package keeps only the replicas' progress, which a new leader
 * gets again.
 */
@NullMarked
package dev.sluice.meta.load;

import org.jspecify.annotations.NullMarked;

/**
 * The leader's side of the node streams: liveness, leases, directives and reports. Start with {@link dev.sluice.meta.node.NodeRegistry}.
 *
 * <p>Everything here runs on the meta leader's event loop. Directives are derived from the state and pushed when they change. Reports only
 * update the view on which the guardian decides.
 */
@NullMarked
package dev.sluice.meta.node;

import org.jspecify.annotations.NullMarked;

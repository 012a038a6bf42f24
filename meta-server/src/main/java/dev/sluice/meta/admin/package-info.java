/**
 * The meta server's client and admin RPCs for routing, apps, nodes and the cluster. Start with {@link dev.sluice.meta.admin.AdminHandlers}.
 *
 * <p>Each request is a pure decision on the committed state, plus wire conversion. Only the leader answers. Errors are returned in the
 * reply body. Every reply field is written, even if empty, except for the host name counterparts of address fields, which never are.
 */
@NullMarked
package dev.sluice.meta.admin;

import org.jspecify.annotations.NullMarked;

/**
 * TLS with certificate reloading, Kerberos authentication, and authorization. Start with {@link dev.sluice.common.security.AccessRules}.
 *
 * <p>This package is independent of request types; {@code dev.sluice.common.rpc.server} enforces its decisions.
 */
@NullMarked
package dev.sluice.common.security;

import org.jspecify.annotations.NullMarked;

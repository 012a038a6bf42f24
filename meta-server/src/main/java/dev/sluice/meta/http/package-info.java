/**
 * The HTTP API and web page of a meta server. Start with {@link dev.sluice.meta.http.MetaRoutes}. Nothing is decided here: each route calls
 * the equivalent RPC and converts its reply to JSON.
 */
@NullMarked
package dev.sluice.meta.http;

import org.jspecify.annotations.NullMarked;

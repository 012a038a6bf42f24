/** Tests of TLS, authentication and authorization. Start with {@link dev.sluice.integration.security.AccessTest}. */
package dev.sluice.integration.security;

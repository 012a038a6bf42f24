/** Tests of meta failover, membership and recovery. Start with {@link dev.sluice.integration.meta.MetaGroupTest}. */
@NullMarked
package dev.sluice.integration.meta;

import org.jspecify.annotations.NullMarked;
